package io.hsmbridge.run;

import java.security.Security;
import java.util.Map;
import java.util.Optional;

/** Tests without {@code hsmbridge.properties}: only an annotation changes what a provider gets. */
final class FixtureLogsIn extends TestEnvironment {

  private static final String HAS_LOGGED_IN =
      " @CloudHsmTest has set them, and has registered a provider. If the program logs in itself,"
          + " use a file: hsmbridge then does neither. "
          + PropertiesFile.MISSING;

  @Override
  boolean hasTestHsm() {
    return isAnnotated();
  }

  @Override
  public Optional<Map<String, String>> loginVariables() {
    return Optional.empty();
  }

  @Override
  public boolean judgesEachTest() {
    return isAnnotated();
  }

  /** The JVM's providers are restored after each test, so no start finds an earlier one's. */
  @Override
  public boolean mayReplaceEarlier(String step) {
    return false;
  }

  @Override
  boolean mustMakeRoom(String name, boolean mayReplace) {
    return isAnnotated()
        && OpenHsms.current()
            .filter(hsm -> hsm.isOwnProvider(Security.getProvider(name)))
            .isPresent();
  }

  @Override
  String adviceOnLogin(Problem problem) {
    if (problem == Problem.LOGIN_BESIDE_SYSTEM_LOGIN) {
      return isAnnotated() ? HAS_LOGGED_IN : "";
    }

    // Without the file, an annotation's HSM lacks the users, and so does the developer's own.
    boolean lacksUser = isAnnotated() && problem == Problem.WRONG_PASSWORD;
    return lacksUser || TestLocator.hasNamedNoHsm() ? " " + PropertiesFile.MISSING : "";
  }
}
