package io.hsmbridge.run;

/** Who registers the provider and logs in. Whoever a runner or a provider calls passes it on. */
public enum LoginMode {
  /**
   * The program does, as in production. {@code hsmbridge.properties} describes one HSM for the
   * whole run, and each test is judged.
   */
  PROGRAM,

  /** The fixture does, for each HSM that a test asks for. Other tests are not judged. */
  FIXTURE;

  /** Returns the mode of this JVM's tests. Nothing else decides it. */
  public static LoginMode ofJvm() {
    return PropertiesFile.exists() ? PROGRAM : FIXTURE;
  }

  /**
   * Returns what applies to all tests: {@code hsmbridge.properties}, or the defaults. Reading that
   * file starts a process, so ask only for a test that has an HSM.
   *
   * @throws IllegalStateException if the file cannot be read, or has a mistake
   */
  public TestProperties properties() {
    return this == PROGRAM ? TestProperties.ofFile() : TestProperties.DEFAULTS;
  }
}
