package hsmbridge.probe;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Describes a {@link Check}. tests/facts/fact.py reads the source, so each text is one literal. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Fact {

  /** What AWS does, as far as is known. */
  String summary();

  /** Begins with {@code seen}, {@code documented} or {@code inferred}. */
  String source();

  /**
   * The trial's value in hsmbridge's strict mode, or its exception with the causes. {@code …}
   * stands for any text.
   */
  String prints();

  /** The same in FIPS mode, if that differs. */
  String inFips() default "";

  /** The finding that the trial causes. If the trial throws, the cluster refuses that finding. */
  String finding() default "";

  /** Whether it creates persistent keys or lists the user's keys, and so runs only on request. */
  boolean persistent() default false;

  /** Whether it may break the connection, and so runs after all others. */
  boolean last() default false;
}
