package io.hsmbridge.testing;

import java.security.Provider;
import java.util.Map;

/**
 * The HSM of a test. A test that uses only this interface runs with a {@link TemporaryHsm}, and
 * with the {@code HsmBridgeContainer} of {@code hsmbridge-testcontainers}.
 */
public interface TestHsm {

  /**
   * Returns the provider {@code CloudHSM}, which is registered and logged in.
   *
   * @return the same provider each time
   */
  Provider provider();

  /**
   * Returns the name of the crypto user.
   *
   * @return the value of the system property {@code HSM_USER}
   */
  String user();

  /**
   * Returns the password of the crypto user.
   *
   * @return the value of the system property {@code HSM_PASSWORD}, which is random
   */
  String password();

  /**
   * Returns the HSM to its first state: new keys and users go, deleted ones come back, and faults
   * end. Providers stay logged in, and the report keeps what it has.
   *
   * @throws IllegalStateException if the HSM is closed, or its hsmbridge is older than 0.5.0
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
   * Returns what the HSM has done with the keys of a label, since the test began or the HSM was
   * reset. A signature that another provider has made is not among them.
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
