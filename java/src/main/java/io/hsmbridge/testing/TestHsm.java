package io.hsmbridge.testing;

import io.hsmbridge.fixture.Fixtures;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.PropertiesFile;
import java.nio.file.Path;
import java.security.Provider;
import java.time.Duration;
import java.util.Map;

/**
 * The HSM of a test. A test that uses only this interface runs with a {@link TemporaryHsm}, and
 * with the {@code HsmBridgeContainer} of {@code hsmbridge-testcontainers}.
 */
public interface TestHsm {

  /**
   * Returns the HSM that new providers get: that of an open {@link TemporaryHsm}, of {@code
   * CloudHsmTest}, or of the file {@code hsmbridge.properties}. It works with every test framework.
   *
   * @return a {@link TemporaryHsm}; that of the file is created if no program has used it yet
   * @throws IllegalStateException if there is none, or it cannot be created
   */
  static TestHsm current() {
    String none = "This test has no HSM. " + PropertiesFile.MISSING;
    LocalHsm hsm = Fixtures.ofNewProviders().orElseThrow(() -> new IllegalStateException(none));
    return hsm.facade(TemporaryHsm.class, () -> new TemporaryHsm(hsm));
  }

  /**
   * Returns a provider {@code CloudHSM} that is logged in as {@link #user()}. It is registered,
   * unless {@code hsmbridge.properties} leaves that to the program.
   *
   * @return the same provider each time
   */
  Provider provider();

  /**
   * Returns the name of the crypto user.
   *
   * @return the default user of {@code hsmbridge.properties}, or else the value of the system
   *     property {@code HSM_USER}
   */
  String user();

  /**
   * Returns the password of the crypto user.
   *
   * @return a random one, unless {@code hsmbridge.properties} has it
   */
  String password();

  /**
   * Returns the name of the admin.
   *
   * @return {@code admin}
   */
  default String adminUser() {
    return "admin";
  }

  /**
   * Returns the password of the admin.
   *
   * @return a random one
   */
  default String adminPassword() {
    throw new UnsupportedOperationException(getClass().getName() + " has no admin.");
  }

  /**
   * Returns the address at which clients reach this HSM with TLS.
   *
   * @return a value for {@code withHostIP}, or for {@code configure-jce -a}
   */
  default String host() {
    throw new UnsupportedOperationException(getClass().getName() + " has no address.");
  }

  /**
   * Returns the port on {@link #host()}.
   *
   * @return one that was free, and so is rarely 2223
   */
  default int port() {
    throw new UnsupportedOperationException(getClass().getName() + " has no address.");
  }

  /**
   * Returns the CA with which clients verify this HSM.
   *
   * @return a file in PEM, for {@code withHsmCAFilePath}
   */
  default Path caFile() {
    throw new UnsupportedOperationException(getClass().getName() + " has no address.");
  }

  /**
   * Returns a PKCS#11 library that reaches this HSM, whatever the variables say. Its PIN is {@code
   * user:password}.
   *
   * @return the value for {@code library} in the configuration of SunPKCS11
   */
  default Path pkcs11Library() {
    throw new UnsupportedOperationException(getClass().getName() + " has no PKCS#11 library.");
  }

  /**
   * Fails if a program has done something that would fail in production, on this HSM or with {@link
   * TemporaryHsm#aws()}. Call it after each test where nothing else does, as with TestNG. Each call
   * judges what has happened since the last one, and begins a new test for {@link #operations}.
   * With {@code hsmbridge-junit}, it also fails if this JVM repeats a test that had a finding.
   *
   * @throws AssertionError with the findings and their remedies
   */
  default void assertNoFindings() {
    throw new UnsupportedOperationException(getClass().getName() + " judges nothing.");
  }

  /**
   * Returns the HSM to its first state: new keys and users go, deleted ones come back, and faults
   * end. Providers stay logged in, and the report keeps what it has.
   *
   * @throws IllegalStateException if the HSM is closed
   */
  void reset();

  /**
   * Replaces the current faults of the HSM. They apply from the next operation.
   *
   * @param options those of {@code hsmbridge fault}, such as {@code "--fail", "sign"} or {@code
   *     "--clear"}
   * @throws IllegalArgumentException if the command has no such options
   */
  void fault(String... options);

  /**
   * Calls a program before, during and after a fault. The fault is always removed at the end.
   *
   * @param drill the fault
   * @param program such as {@code () -> service.sign(data)}; an {@link Error} of it ends the drill
   * @return how the program did
   * @throws AssertionError if the program never met the fault, or failed before it
   */
  Outcome drill(Drill drill, Drill.Program program);

  /**
   * Runs a drill with another patience than 30 seconds.
   *
   * @param drill the fault
   * @param program as for {@link #drill(Drill, Drill.Program)}
   * @param patience the fault ends when one call has run so long. {@link Drill#REFUSE_LOGIN} asks
   *     for a pause of a tenth of that time, so a program with shorter pauses than 3 seconds needs
   *     less patience. It then waits up to the whole time for the program to work again.
   * @return how the program did
   * @throws AssertionError if the program never met the fault, or failed before it
   * @throws IllegalArgumentException unless the patience is positive
   */
  default Outcome drill(Drill drill, Drill.Program program, Duration patience) {
    throw new UnsupportedOperationException(getClass().getName() + " takes no patience.");
  }

  /**
   * Returns what the HSM has done with the keys of a label, since the test began or the HSM was
   * reset. A signature that another provider has made is not among them. Nor is a signature or an
   * encryption that has failed.
   *
   * @param label the one that the keys had at that time
   * @return the number of each operation that has happened: {@code generate}, {@code import},
   *     {@code sign}, {@code verify}, {@code encrypt}, {@code decrypt}, {@code wrap}, {@code
   *     unwrap} and {@code derive}
   * @throws IllegalStateException if the HSM is closed, or has used too many labels to know
   */
  default Map<String, Long> operations(String label) {
    throw new UnsupportedOperationException(getClass().getName() + " counts no operations.");
  }

  /**
   * Returns the report for this HSM: whether its programs would work in production.
   *
   * @return the output of {@code hsmbridge report}
   * @throws IllegalStateException if the HSM is closed
   */
  String report();
}
