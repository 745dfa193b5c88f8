package io.hsmbridge.junit.platform;

import io.hsmbridge.engine.Release;

/** Compares this artifact with the provider's jar, whose internal classes it calls. */
final class OneVersion {

  private OneVersion() {}

  /** Returns a message if their versions differ; null if they are the same. */
  static String mismatch() {
    try {
      // The compiler copies the constant into this class.
      return Release.VERSION.equals(Release.version()) ? null : message(Release.version());
    } catch (NoClassDefFoundError e) {
      return message("0.8.0 or earlier");
    }
  }

  private static String message(String other) {
    return "hsmbridge-junit has the version %s, but the jar hsmbridge has %s. Give all artifacts of io.hsmbridge one version."
        .formatted(Release.VERSION, other);
  }
}
