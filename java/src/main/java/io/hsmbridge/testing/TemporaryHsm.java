package io.hsmbridge.testing;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.fixture.Fixtures;
import io.hsmbridge.run.FailedTests;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.RunChecks;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Provider;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * A new, empty HSM for a test, whose provider is registered and logged in until the HSM is closed.
 *
 * <pre>
 * try (TemporaryHsm hsm = new TemporaryHsm()) {
 *   KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
 *   …
 * }
 * </pre>
 *
 * <p>With JUnit 5, {@code @CloudHsmTest} of {@code hsmbridge-junit} creates and closes it. With
 * JUnit 4 and TestNG, create it before each test and close it after. The JVM prints a report of all
 * HSMs when it ends.
 *
 * <p>Until it is closed, the system properties {@code HSM_USER} and {@code HSM_PASSWORD} are those
 * of its crypto user, so that providers created by the tested program use the same HSM. JCA's
 * provider list is global, so a JVM has only one such HSM at a time.
 *
 * <p>It refuses what AWS refuses, and {@link #close} fails the test for its findings. It ignores
 * {@code hsmbridge.properties}, unless the option {@code --properties} names that file.
 */
public final class TemporaryHsm implements TestHsm, AutoCloseable {

  private final LocalHsm hsm;
  private volatile boolean hasThrown;

  /**
   * Creates the HSM and registers its provider last. A provider of the same name is restored on
   * close.
   *
   * @throws IllegalStateException if this JVM already has an open one, AWS's jar comes before
   *     hsmbridge's on the class path, the jar of client SDK 3 is on it, or the HSM cannot be
   *     created
   */
  public TemporaryHsm() {
    this(new String[0]);
  }

  /**
   * Creates an HSM with options.
   *
   * @param options those of {@code hsmbridge temporary}, such as {@code "--mode", "fips"} or {@code
   *     "--accept", "ecdsa-p1363=Only the demo uses it"}
   * @throws IllegalStateException for a wrong option, and as {@link #TemporaryHsm()} does
   */
  public TemporaryHsm(String... options) {
    this(Fixtures.temporary(caller(), options));
  }

  TemporaryHsm(LocalHsm hsm) {
    this.hsm = hsm;
  }

  private static String caller() {
    return CallSite.current().className();
  }

  /**
   * Starts an empty AWS, for tests of programs that use CloudHSM's API or KMS.
   *
   * @return the endpoint; close it after the tests
   * @throws IllegalStateException if it does not start
   */
  public static AwsEndpoint aws() {
    return aws(new String[0]);
  }

  /**
   * Starts an empty AWS with options, which also apply to its active clusters.
   *
   * @param options as for {@link #TemporaryHsm(String...)}
   * @return the endpoint; close it after the tests
   * @throws IllegalStateException for a wrong option, or if it does not start
   */
  public static AwsEndpoint aws(String... options) {
    try {
      return new AwsEndpoint(caller(), options);
    } catch (IOException e) {
      throw new IllegalStateException("AWS's API does not start: " + e.getMessage(), e);
    }
  }

  @Override
  public Provider provider() {
    return Fixtures.providerOf(hsm);
  }

  /**
   * Returns the home: the folder that holds this HSM.
   *
   * <p>It is removed when the tests end, or after a crash by the next run. To keep the HSM, copy
   * the folder during the test.
   *
   * @return an absolute path; set {@code HSMBRIDGE_HOME} to it for programs that the test starts
   */
  public Path home() {
    return hsm.home();
  }

  @Override
  public String user() {
    return hsm.user();
  }

  @Override
  public String password() {
    return hsm.password();
  }

  @Override
  public String adminPassword() {
    return hsm.adminPassword();
  }

  @Override
  public String host() {
    return hsm.control().endpoint().host();
  }

  @Override
  public int port() {
    return hsm.control().endpoint().port();
  }

  @Override
  public Path caFile() {
    return hsm.control().endpoint().caFile();
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if the HSM is closed, hsmbridge was installed without a C
   *     compiler, or the system is Windows
   */
  @Override
  public Path pkcs11Library() {
    return hsm.control().pkcs11Library();
  }

  /**
   * {@inheritDoc}
   *
   * @throws AssertionError {@inheritDoc}
   */
  @Override
  public void assertNoFindings() {
    throwIfPresent(RunChecks.checkOnRequest(caller(), hsm));
  }

  private void throwIfPresent(Optional<AssertionError> error) {
    if (error.isPresent()) {
      hasThrown = true;
      throw error.get();
    }
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException {@inheritDoc}
   */
  @Override
  public void reset() {
    hsm.control().reset();
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException {@inheritDoc}
   */
  @Override
  public Map<String, Long> operations(String label) {
    return hsm.control().operations(label);
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalArgumentException {@inheritDoc}
   */
  @Override
  public void fault(String... options) {
    hsm.control().fault(options);
  }

  /**
   * {@inheritDoc}
   *
   * @throws AssertionError {@inheritDoc}
   */
  @Override
  public Outcome drill(Drill drill, Drill.Program program) {
    return hsm.control().drill(drill, program::call, Outcome::new);
  }

  /**
   * {@inheritDoc}
   *
   * @throws AssertionError if the program never met the fault, or failed before it
   * @throws IllegalArgumentException unless the patience is positive
   */
  @Override
  public Outcome drill(Drill drill, Drill.Program program, Duration patience) {
    return hsm.control().drill(drill, program::call, patience, Outcome::new);
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException {@inheritDoc}
   */
  @Override
  public String report() {
    return hsm.control().report();
  }

  /**
   * Removes the HSM with all its keys, and every provider of the name {@code CloudHSM} that the
   * test registered. Closing twice does nothing.
   *
   * @throws AssertionError after that, with the findings since the last {@link #assertNoFindings}
   * @throws IllegalStateException if the HSM cannot be removed
   */
  @Override
  public void close() {
    boolean mayRepeatFailure = hsm.isOpen() && !hasThrown;
    throwIfPresent(Fixtures.close(hsm).map(RunChecks::errorOfOptions));
    if (mayRepeatFailure) {
      throwIfPresent(FailedTests.errorOfRunning());
    }
  }
}
