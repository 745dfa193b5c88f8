package io.hsmbridge.run;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Explains the failure of a test on a machine that has no PKCS#11 library. */
public final class MissingLibrary {

  private MissingLibrary() {}

  /**
   * Returns the note that a test's error needs; empty if it has that note already.
   *
   * <p>A program that misses the library may fail with any error, so a line about PKCS#11 in {@code
   * hsmbridge.properties} is reason enough.
   */
  public static Optional<String> noteFor(Throwable thrown) {
    Map<String, String> answer = OpenHsms.answerOfRun();
    String note = answer.getOrDefault("library_note", "");
    if (note.isEmpty() || hasNote(thrown, note)) {
      return Optional.empty();
    }

    boolean isNeeded = Boolean.parseBoolean(answer.get("names_pkcs11")) || namesPkcs11(thrown);
    return isNeeded ? Optional.of(note) : Optional.empty();
  }

  /** Adds the note to a test's error, if that needs one. */
  public static void explain(Throwable thrown) {
    noteFor(thrown).map(MissingLibrary::withoutStack).ifPresent(thrown::addSuppressed);
  }

  private static Throwable withoutStack(String note) {
    Throwable error = new IllegalStateException(note);
    error.setStackTrace(new StackTraceElement[0]);
    return error;
  }

  private static boolean hasNote(Throwable thrown, String note) {
    return Arrays.stream(thrown.getSuppressed()).map(Throwable::getMessage).anyMatch(note::equals);
  }

  private static boolean namesPkcs11(Throwable thrown) {
    StringWriter trace = new StringWriter();
    thrown.printStackTrace(new PrintWriter(trace));
    return trace.toString().toLowerCase(Locale.ROOT).contains("pkcs11");
  }
}
