package io.hsmbridge.run;

import io.hsmbridge.context.LoginMode;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.context.TestProperties;
import io.hsmbridge.environment.Environment.Problem;
import io.hsmbridge.locate.Variables;
import java.nio.file.Path;
import java.util.Optional;

/** What a test can do about the errors of its provider. */
final class TestAdvice {

  private static final String FILE = TestProperties.NAME;

  private static final String UNDONE_KEY =
      " @CloudHsmTest removes the keys that a test has created. If a static field or a bean keeps"
          + " such a key, write @CloudHsmTest(rollback = false): it then stays until the class ends."
          + " To keep it for all classes, use hsmbridge.properties without the annotation.";

  private static final String LOGIN_OF_ANNOTATION =
      " @CloudHsmTest has set them, and has registered a provider. If the program logs in itself,"
          + (" create src/test/resources/" + FILE + ": hsmbridge then does neither.")
          + " See docs/testing.md.";

  private static final String LOGIN_OF_FILE =
      " If production sets no HSM_USER, remove environment-login from " + FILE + ".";

  private static final String MISSING_VARIABLES =
      " In a test, the line `environment-login = USER` in " + FILE + " stands for those variables.";

  private static final String MISSING_USER =
      (" Each login of a test needs a line `user.NAME = PASSWORD` in " + FILE + ".")
          + " Quotes and # in it are a part of the password.";

  private static final String NO_HSM =
      ("This test has no HSM. Create the file src/test/resources/" + FILE + ", which may be empty,")
          + " or annotate the test with @CloudHsmTest; see docs/testing.md.";

  private TestAdvice() {}

  /** Returns the sentences of {@link Environment#adviceAfter}. */
  static String after(Problem problem, LoginMode mode) {
    if (problem == Problem.LOST_CONNECTION) {
      return HsmCommand.causeOfDeath().map(cause -> " " + cause).orElse("");
    }

    boolean isAnnotated = OpenHsms.annotatedHome().isPresent();
    if (problem == Problem.MISSING_KEY) {
      return isAnnotated ? UNDONE_KEY : "";
    }
    if (mode == LoginMode.FIXTURE) {
      return problem == Problem.LOGIN_BESIDE_SYSTEM_LOGIN && isAnnotated ? LOGIN_OF_ANNOTATION : "";
    }
    if (problem == Problem.WRONG_PASSWORD) {
      return MISSING_USER;
    }

    boolean hasVariables = mode.properties().environmentLogin().isPresent();
    if (problem == Problem.NO_LOGIN) {
      return hasVariables ? "" : MISSING_VARIABLES;
    }
    return hasVariables ? LOGIN_OF_FILE : "";
  }

  /** A lasting HSM is no remedy for a test, because nobody would judge it. */
  static Optional<String> forEmptyHome(Path home) {
    if (!RunningTests.isCallerATest()) {
      return Optional.empty();
    }
    if (!Variables.HOME.isProperty()) {
      return Optional.of(NO_HSM);
    }
    return Optional.of(
        Variables.HOME
            + " names "
            + home
            + ", which has no HSM. Correct that property, or remove it.");
  }
}
