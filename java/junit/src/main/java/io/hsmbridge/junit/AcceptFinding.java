package io.hsmbridge.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Accepts a finding in a {@link CloudHsmTest}: it fails no test, the strict mode lets it pass, and
 * the report lists it with the reason.
 *
 * <p>It applies to a method, or to a class with its subclasses and nested classes. To accept a
 * finding in all tests, put it on an annotation of your own, together with {@code CloudHsmTest}.
 */
@Documented
@Inherited
@Repeatable(AcceptFinding.List.class)
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(CloudHsmExtension.class)
@ResourceLock(CloudHsmTest.PROVIDERS)
public @interface AcceptFinding {

  /**
   * The finding.
   *
   * @return its name in the failure, such as {@code search-for-each-operation}
   */
  String name();

  /**
   * Why it does no harm in production.
   *
   * @return a text for those who read the report; it must not be blank
   */
  String reason();

  /** Several accepted findings. The compiler adds this where the annotation is repeated. */
  @Documented
  @Inherited
  @Retention(RetentionPolicy.RUNTIME)
  @Target({ElementType.TYPE, ElementType.METHOD})
  @ExtendWith(CloudHsmExtension.class)
  @ResourceLock(CloudHsmTest.PROVIDERS)
  @interface List {

    /**
     * The findings.
     *
     * @return in the order of the source
     */
    AcceptFinding[] value();
  }
}
