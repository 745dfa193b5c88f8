package io.hsmbridge.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/**
 * Gives tests an emulated AWS CloudHSM, and undoes each test's changes of it. A test fails if it
 * does something that would fail in production.
 *
 * <p>With a file {@code hsmbridge.properties} among the test resources, the annotation overrides
 * only what it names, and the program registers its provider and logs in. Without the file, the
 * provider {@code CloudHSM} is registered and logged in already.
 *
 * <pre>
 * &#64;CloudHsmTest(clusterMode = "fips", twin = "production")
 * class SigningTest {
 *   &#64;Test
 *   void signs(Provider provider, TestHsm hsm) throws Exception { … }
 * }
 * </pre>
 *
 * <p>Constructors, tests and their set-up methods can have parameters of the types {@link
 * java.security.Provider}, {@code AuthProvider}, {@code CloudHsmProvider}, {@link
 * io.hsmbridge.testing.TestHsm} and {@code TemporaryHsm}. A parameter that the source of a
 * parameterized test or another extension supplies is left to it.
 *
 * <p>A class has one HSM. What a test changes in it is undone after the test. Keys from {@code
 * BeforeAll} methods stay until the class ends, as do those of constructors before JUnit 5.12.
 *
 * <p>With Spring, all classes that share an application context share its HSM, so the keys of its
 * beans stay valid. If that is not the HSM of the file, {@code DirtiesContext} removes the keys
 * that were created since the context started. Such a context also starts again if its start had a
 * finding that the next class does not accept.
 *
 * <p>If the annotation of a method or a nested class describes another cluster, its tests get an
 * HSM of their own. {@link #asAws}, {@link #awsLimits} and {@link #rollback} always count as named,
 * because Java cannot tell them from their defaults. Without the file, an annotation that names a
 * cluster, or nothing at all, replaces the one around it.
 *
 * <p>An HSM for another cluster still has the file's users and keys. System properties such as
 * {@code hsmbridge.keystore} follow it, while the paths that the file has chosen stay with the
 * file's HSM.
 *
 * <p>Without the file, only annotated tests have an HSM, and each Spring context has its own. The
 * provider comes after all others. The system properties {@code HSM_USER} and {@code HSM_PASSWORD}
 * hold the login of {@code alice}, or of the twin's default user. The providers and both properties
 * are restored after each test.
 *
 * <p>On a {@code ParameterizedClass}, this package's annotations need at least JUnit 5.14.2 or
 * 6.0.2.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(CloudHsmExtension.class)
@ResourceLock(CloudHsmTest.PROVIDERS)
@ResourceLock(Resources.SYSTEM_PROPERTIES)
public @interface CloudHsmTest {

  /**
   * The name of JUnit's lock for JCA's list of providers. If tests run in parallel, give {@link
   * ResourceLock} this name on other tests that change that list or use an HSM.
   */
  String PROVIDERS = "java.security.Security.providers";

  /**
   * The type of the HSMs.
   *
   * @return {@code hsm2m.medium} or {@code hsm1.medium}. The default is the twin's type, or {@code
   *     hsm2m.medium} without a twin.
   */
  String hsmType() default "";

  /**
   * The mode of the cluster.
   *
   * @return {@code fips} or {@code non-fips}; by default the twin's, or that of a new cluster
   */
  // Not "mode": Spring 6 would take that for the mode of ResourceLock, and log a warning.
  String clusterMode() default "";

  /**
   * The number of HSMs.
   *
   * @return 1 to 28. The default is the twin's number. Without a twin, it is two in the strict
   *     mode, and otherwise one.
   */
  int hsms() default 0;

  /**
   * The description of a real cluster, whose users and keys the HSM gets.
   *
   * <p>Within one process, twins from the same files have the same key material.
   *
   * @return files or folders, in the working directory or else on the class path, also in a jar
   */
  String[] twin() default {};

  /**
   * The switches with which production runs {@code configure-jce}.
   *
   * @return such as {@code --enable-ecdh-without-kdf}
   */
  String[] configureJce() default {};

  /**
   * The strict mode. The variable {@code HSMBRIDGE_AS_AWS=false} leaves it for all tests.
   *
   * @return whether the HSM refuses what AWS refuses
   */
  boolean asAws() default true;

  /**
   * The strict mode with AWS's limits.
   *
   * @return whether the HSM also applies AWS's limits of speed; this implies {@link #asAws}
   */
  boolean awsLimits() default false;

  /**
   * The findings that fail a test, unless {@link AcceptFinding} or {@link ExpectFinding} names
   * them. A milder level does not apply to the start of an application that other classes share.
   *
   * @return the mildest verdict that does so
   */
  FailOn failOn() default FailOn.DEFAULT;

  /**
   * The isolation of tests. Turn it off if tests build on each other, or if the program creates a
   * key at its first use and keeps it in a static field or a bean.
   *
   * <p>A rollback covers keys, session keys, users, settings and faults. Keys from static
   * initializers and from the start of beans stay. Without it, all changes stay until the class
   * ends.
   *
   * @return whether each test's changes of the HSM are undone
   */
  boolean rollback() default true;
}
