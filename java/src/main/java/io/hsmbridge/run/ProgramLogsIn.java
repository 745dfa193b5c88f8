package io.hsmbridge.run;

import io.hsmbridge.context.RunningTests;
import java.security.Security;
import java.util.Map;
import java.util.Optional;

/**
 * Tests with {@code hsmbridge.properties}: the program starts as in production, perhaps many times.
 */
final class ProgramLogsIn extends TestEnvironment {

  private static final String HAS_VARIABLES =
      " If production sets no HSM_USER, remove environment-login from hsmbridge.properties.";

  private static final String LACKS_VARIABLES =
      " In a test, the line `environment-login = USER` in hsmbridge.properties stands for those"
          + " variables.";

  private static final String LACKS_USER =
      " Each login of a test needs a line `user.NAME = PASSWORD` in hsmbridge.properties. Quotes and"
          + " # in it are a part of the password.";

  @Override
  boolean hasTestHsm() {
    return true;
  }

  /** The variables are those of production, and not those of the developer's terminal. */
  @Override
  public Optional<Map<String, String>> loginVariables() {
    if (TestLocator.isBypassed()) {
      return Optional.empty();
    }

    TestProperties file = LoginMode.PROGRAM.properties();
    return Optional.of(
        file.environmentLogin()
            .map(user -> Map.of("HSM_USER", user, "HSM_PASSWORD", file.users().get(user)))
            .orElse(Map.of()));
  }

  @Override
  public boolean judgesEachTest() {
    return isAnnotated() || RunningTests.innermost().isPresent();
  }

  @Override
  public boolean isRestart(String step) {
    return Restarts.isRepeated(step);
  }

  @Override
  boolean mustMakeRoom(String name, boolean isRestart) {
    return isRestart && Security.getProvider(name) != null;
  }

  @Override
  String adviceOnLogin(Problem problem) {
    if (problem == Problem.WRONG_PASSWORD) {
      return LACKS_USER;
    }
    if (LoginMode.PROGRAM.properties().environmentLogin().isPresent()) {
      return problem == Problem.LOGIN_BESIDE_SYSTEM_LOGIN ? HAS_VARIABLES : "";
    }
    return problem == Problem.NO_LOGIN ? LACKS_VARIABLES : "";
  }
}
