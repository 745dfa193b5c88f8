package io.hsmbridge.context;

/** Sentences for the errors of a login in a test, each after a space; empty outside tests. */
public final class LoginAdvice {

  private LoginAdvice() {}

  /** Explains why a provider is logged in with system credentials. */
  public static String forSystemLogin() {
    if (RunningTests.hasAnnotationLoggedIn()) {
      return " @CloudHsmTest has set them, and has registered a provider. If the program logs in"
          + " itself, create src/test/resources/"
          + TestProperties.NAME
          + ": hsmbridge then does neither. See docs/testing.md.";
    }
    return TestProperties.find()
        .flatMap(TestProperties::environmentLogin)
        .map(
            user ->
                " If production sets no HSM_USER, remove environment-login from "
                    + TestProperties.NAME
                    + ".")
        .orElse("");
  }

  /** Says how a test gets production's variables. */
  public static String forMissingLogin() {
    return TestProperties.find()
        .filter(file -> file.environmentLogin().isEmpty())
        .map(
            file ->
                " In a test, the line `environment-login = USER` in "
                    + TestProperties.NAME
                    + " stands for those variables.")
        .orElse("");
  }

  /** Says where a test's users come from. */
  public static String forWrongPassword() {
    return TestProperties.exists()
        ? " Each login of a test needs a line `user.NAME = PASSWORD` in "
            + TestProperties.NAME
            + ". Quotes and # in it are a part of the password."
        : "";
  }
}
