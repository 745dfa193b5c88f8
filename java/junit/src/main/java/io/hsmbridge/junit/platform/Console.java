package io.hsmbridge.junit.platform;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Messages about the run as a whole. Gradle shows none of its {@code System.err} or its exceptions.
 */
final class Console {

  private Console() {}

  static boolean isGradle() {
    return System.getProperty("org.gradle.test.worker") != null;
  }

  static void warn(String message) {
    print("WARNING: " + message);
  }

  /** Returns the exception that ends the run. */
  static IllegalStateException failure(String message) {
    if (isGradle()) {
      print(message);
    }
    return new IllegalStateException(message);
  }

  private static void print(String message) {
    new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8)
        .println("hsmbridge: " + message);
  }
}
