package io.hsmbridge.junit.platform;

import io.hsmbridge.run.LoginMode;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Notices a launcher that is too old for {@link RunSession}, such as that of Surefire 2.22. That
 * one calls a listener of this kind even if it has found no test, and passes its exception on.
 */
public final class LauncherGuard implements TestExecutionListener {

  private static final String TOO_OLD =
      "The launcher of the JUnit Platform is older than 1.8. It may skip tests without a word, and"
          + " hsmbridge.properties cannot fail the build. Use version 3 of maven-surefire-plugin.";

  /** Creates the listener. */
  public LauncherGuard() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (TestExecutionListener.class.getResource("LauncherSessionListener.class") == null) {
      // Not the console: that Surefire shows only what goes to System.err.
      System.err.println("hsmbridge: WARNING: " + TOO_OLD);
      if (LoginMode.ofJvm() == LoginMode.PROGRAM) {
        throw new IllegalStateException(TOO_OLD);
      }
    }
  }
}
