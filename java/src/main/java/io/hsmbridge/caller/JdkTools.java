package io.hsmbridge.caller;

import java.util.Map;

/**
 * What keytool and jarsigner are doing. Their messages do not tell: they may be in any language.
 */
public final class JdkTools {

  /** {@code keytool} or {@code jarsigner} if the JVM was started for one of them, else empty. */
  public static final String NAME =
      System.getProperty("sun.java.command", "")
          .replaceFirst("(?s)^(\\S*sun\\.security\\.tools\\.(\\w+)\\.Main)?.*", "$2");

  /** The place of all that the tool does; empty without one. */
  public static final Place PLACE =
      NAME.isEmpty() ? Place.NOWHERE : new Place(Map.of("program", NAME));

  private static final String KEYTOOL = "sun.security.tools.keytool.Main";
  private static final String JARSIGNER = "sun.security.tools.jarsigner.Main";

  private JdkTools() {}

  /** Returns whether keytool is carrying out {@code -keypasswd}. */
  public static boolean isChangingKeyPassword() {
    return isIn(KEYTOOL, "doChangeKeyPasswd");
  }

  /** Returns whether jarsigner is reporting that its alias has no certificate. */
  public static boolean isRefusingAlias() {
    return isIn(JARSIGNER, "getAliasInfo") && isIn(JARSIGNER, "error");
  }

  /** Returns keytool's innermost method, which tells what it reads its input for; else empty. */
  public static String keytoolMethod() {
    return Frames.walk(
        frames ->
            frames
                .filter(frame -> frame.getClassName().equals(KEYTOOL))
                .map(StackWalker.StackFrame::getMethodName)
                .findFirst()
                .orElse(""));
  }

  private static boolean isIn(String tool, String method) {
    return Frames.contains(
        frame -> frame.getClassName().equals(tool) && frame.getMethodName().equals(method));
  }
}
