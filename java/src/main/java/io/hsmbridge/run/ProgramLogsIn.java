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
    return Optional.of(variablesOfFile());
  }

  /** A program that uses a container may have no command, so that is asked only if necessary. */
  private static Map<String, String> variablesOfFile() {
    boolean hasNone = PropertiesFile.canWait() && !PropertiesFile.has("environment-login");
    return hasNone ? Map.of() : LoginMode.PROGRAM.properties().loginVariables();
  }

  @Override
  public boolean judgesEachTest() {
    return isAnnotated() || RunningTests.innermost().isPresent();
  }

  @Override
  public boolean mayReplaceEarlier(String step) {
    return Restarts.isRepeated(step);
  }

  @Override
  boolean mustMakeRoom(String name, boolean mayReplace) {
    return mayReplace && Security.getProvider(name) != null;
  }

  @Override
  String adviceOnLogin(Problem problem) {
    if (TestLocator.isBypassed()) {
      return problem == Problem.WRONG_PASSWORD ? LACKS_USER : "";
    }
    return adviceOnFile(problem, variablesOfFile());
  }

  /**
   * Returns the line of {@code hsmbridge.properties} that helps, given the variables that the file
   * stands for.
   */
  static String adviceOnFile(Problem problem, Map<String, String> variables) {
    if (problem == Problem.WRONG_PASSWORD) {
      return LACKS_USER;
    }
    if (!variables.isEmpty()) {
      return problem == Problem.LOGIN_BESIDE_SYSTEM_LOGIN ? HAS_VARIABLES : "";
    }
    return problem == Problem.NO_LOGIN ? LACKS_VARIABLES : "";
  }
}
