package io.hsmbridge.connection;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.environment.OrdinaryEnvironment;
import io.hsmbridge.run.PytestEnvironment;
import io.hsmbridge.run.RestartEnvironment;
import io.hsmbridge.run.TestEnvironment;

/** Chooses the {@link Environment}. No other class of the provider knows the test fixtures. */
public final class Environments {

  private static final Environment ORDINARY = new OrdinaryEnvironment();

  private Environments() {}

  /**
   * Looks for tests, and returns the environment. Each new session does so: tests may have begun.
   */
  static Environment choose() {
    TestEnvironment.lookForTests();
    return current();
  }

  /** Returns the environment that was chosen last. This is quick. */
  public static Environment current() {
    return RestartEnvironment.orElse(usual());
  }

  /** Returns whether {@link Environment#testNumber} tells the running test from the others. */
  static boolean numbersTests() {
    return PytestEnvironment.ifActive().isPresent() || current().judgesEachTest();
  }

  /** Returns whether a framework is stopping or starting the application of other tests. */
  static boolean isInterlude() {
    return RunningTests.isInterlude();
  }

  /** Returns whether a drill is starting the program anew, as if in another JVM. */
  static boolean isRestart() {
    return current() instanceof RestartEnvironment;
  }

  /**
   * Returns {@link #current} without asking for a drill's restart, for the path of each signature.
   */
  public static Environment usual() {
    return PytestEnvironment.ifActive().or(TestEnvironment::ifFound).orElse(ORDINARY);
  }
}
