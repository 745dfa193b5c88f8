package io.hsmbridge.junit;

import java.util.Locale;

/** The mildest verdict of the report that fails a test. */
public enum FailOn {
  /** "This may fail in production", and "This would fail in production". */
  MAY_FAIL,

  /** Only "This would fail in production". */
  FAILS,

  /** None. The strict mode still refuses, and the JVM still prints the report when it ends. */
  NEVER,

  /**
   * Not named: the level of the class or of {@code hsmbridge.properties}. Without that file, {@link
   * #MAY_FAIL}.
   */
  DEFAULT;

  static FailOn of(String word) {
    return valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Returns the spelling of the command line. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
