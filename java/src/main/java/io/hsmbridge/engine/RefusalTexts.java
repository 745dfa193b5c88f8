package io.hsmbridge.engine;

/**
 * Recognizes the refusals that only their words tell apart. No other class decides by a daemon's
 * words.
 *
 * <p>In protocol 1 a refusal has a code and a message, and released clients accept no further
 * field. So the words that are matched here are part of the protocol, and must not change.
 */
public final class RefusalTexts {

  private RefusalTexts() {}

  /**
   * Returns whether the daemon is too old to have the method. Its code for that is {@code
   * ARGUMENTS_BAD}, as for a wrong argument.
   */
  public static boolean lacksMethod(HsmException refusal) {
    return refusal.getMessage().startsWith("There is no method ");
  }

  /** Returns whether the daemon is too old for the last arguments of a method. */
  static boolean lacksArguments(HsmException refusal) {
    return refusal.getMessage().startsWith("The arguments have another number");
  }

  /**
   * Returns whether the strict mode has refused a finding. It uses the code that AWS would, so
   * {@code DEVICE_BUSY}, for example, may also come from a daemon that is busy.
   *
   * @param finding a row of docs/reference/findings.md
   */
  public static boolean isByStrictMode(Throwable refusal, String finding) {
    return String.valueOf(refusal.getMessage()).contains("(" + finding);
  }

  /** Returns a text without the strict mode's explanation and remedy at the end of its lines. */
  public static String withoutStrictMode(String text) {
    return text.replaceAll(
        "(?:Like AWS, t|T)he strict mode refuses a program that .*",
        "The strict mode refuses this.");
  }
}
