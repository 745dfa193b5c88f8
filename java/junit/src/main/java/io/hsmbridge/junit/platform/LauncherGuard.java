package io.hsmbridge.junit.platform;

import io.hsmbridge.context.RunFile;
import org.junit.platform.launcher.TestExecutionListener;

/**
 * Notices a launcher that is too old for {@link RunSession}, such as that of Surefire 2.22. Even
 * that one creates the listeners of this kind, and does so before it finds no test.
 */
public final class LauncherGuard implements TestExecutionListener {

  private static final String TOO_OLD =
      "The launcher of the JUnit Platform is older than 1.8. It may skip tests without a word, and"
          + " hsmbridge.properties cannot fail the build. Use version 3 of maven-surefire-plugin.";

  /**
   * Creates the listener.
   *
   * @throws IllegalStateException if the launcher is too old for the file
   */
  public LauncherGuard() {
    if (TestExecutionListener.class.getResource("LauncherSessionListener.class") == null) {
      // Surefire does not show the message of the exception.
      Console.warn(TOO_OLD);
      if (RunFile.exists()) {
        throw new IllegalStateException(TOO_OLD);
      }
    }
  }
}
