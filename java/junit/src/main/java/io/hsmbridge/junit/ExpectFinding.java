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
 * Declares that a {@link CloudHsmTest} may meet a refusal, as a probe or a negative test does. The
 * call still throws, as in production. That fails no test, and the report lists it with the reason.
 *
 * <p>It applies where {@link AcceptFinding} does, which lets the call succeed instead.
 */
@Documented
@Inherited
@Repeatable(ExpectFinding.List.class)
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(CloudHsmExtension.class)
@ResourceLock(CloudHsmTest.PROVIDERS)
public @interface ExpectFinding {

  /**
   * The finding.
   *
   * @return its name in the failure, such as {@code fips-triple-des}
   */
  String name();

  /**
   * Why you expect this error.
   *
   * @return a text for those who read the report; it must not be blank
   */
  String reason();

  /** Several expected findings. The compiler adds this where the annotation is repeated. */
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
    ExpectFinding[] value();
  }
}
