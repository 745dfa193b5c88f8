package io.hsmbridge.engine;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Recognizes the errors that only their words tell apart. No other class decides by the words of a
 * message.
 *
 * <p>A refusal has only a code and a message. So the daemon's words that are matched here are part
 * of the protocol. The others are those of the JDK.
 */
public final class RefusalTexts {

  private static final Pattern MISSING_KEY = Pattern.compile("There is no key 0x([0-9a-f]{16}) ");

  private RefusalTexts() {}

  /** Returns the release with which a daemon begins its refusal of another; null if it has none. */
  public static String releaseOfDaemon(HsmException refusal) {
    String text = textOf(refusal);
    return text.startsWith("hsmbridge ") ? text.split(":", 2)[0] : null;
  }

  /** Returns the handle of the key that the HSM does not have. */
  public static Optional<Long> missingKey(HsmException refusal) {
    Matcher handle = MISSING_KEY.matcher(textOf(refusal));
    return handle.find()
        ? Optional.of(Long.parseUnsignedLong(handle.group(1), 16))
        : Optional.empty();
  }

  /** Returns whether the missing key is a session key that a test's rollback has removed. */
  public static boolean isRolledBack(HsmException refusal) {
    return textOf(refusal).contains("a rollback has removed it");
  }

  /**
   * Returns whether the strict mode has refused a finding. It uses the code that AWS would, so
   * {@code DEVICE_BUSY}, for example, may also come from a daemon that is busy.
   *
   * @param finding a row of docs/reference/findings.md
   */
  public static boolean isByStrictMode(Throwable refusal, String finding) {
    return textOf(refusal).contains("(" + finding);
  }

  /**
   * Returns whether a program did not start because of ERROR_ACCESS_DISABLED_BY_POLICY of Windows.
   * The JDK reports that so in any language.
   */
  public static boolean isBlockedByPolicy(Exception failure) {
    return textOf(failure).contains("CreateProcess error=1260,");
  }

  /** Returns whether jarsigner's output names an exception of the network. */
  public static boolean isNetworkErrorOfJarsigner(String output) {
    return output.matches("(?s)jarsigner.* java\\.net\\.\\w+Exception.*");
  }

  /** Returns a text without the strict mode's explanation and remedy at the end of its lines. */
  public static String withoutStrictMode(String text) {
    return text.replaceAll(
        "(?:Like AWS, t|T)he strict mode refuses a program that .*",
        "The strict mode refuses this.");
  }

  private static String textOf(Throwable error) {
    return String.valueOf(error.getMessage());
  }
}
