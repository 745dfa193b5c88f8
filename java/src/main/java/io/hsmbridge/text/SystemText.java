package io.hsmbridge.text;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Handles values from the system: in a locale such as C, Java loses every character that is not ASCII. */
public final class SystemText {

  private static final char LOST = '\uFFFD';
  private static final Path ENVIRONMENT = Path.of("/proc/self/environ");

  private SystemText() {}

  /** Tells whether characters of a value were lost. */
  public static boolean isLossy(CharSequence value) {
    return value.chars().anyMatch(character -> character == LOST);
  }

  /** Says what to do about a value, called {@code what}, whose characters were lost. */
  public static String remedy(String what) {
    String locale =
        Stream.of("LC_ALL", "LC_CTYPE", "LANG")
            .filter(name -> !System.getenv().getOrDefault(name, "").isEmpty())
            .findFirst()
            .map(name -> name + "=" + System.getenv(name))
            .orElse("C, since LANG is not set");
    return "Start the program with LC_ALL=C.UTF-8. " + what + " has characters that Java cannot read in the locale "
        + locale + ".";
  }

  /** Says why a value, called {@code what}, is no path. */
  public static String noPath(String what, InvalidPathException e) {
    if (isWindows()) {
      return what + " is no path (" + Quoting.printable(e.getReason()) + "): leave quotes out of it, and in JSON write"
          + " each backslash twice.";
    }
    return e.getInput().indexOf('\0') < 0 ? remedy(what) : what + " is no path.";
  }

  public static boolean isMac() {
    return System.getProperty("os.name").startsWith("Mac");
  }

  public static boolean isWindows() {
    return System.getProperty("os.name").startsWith("Windows");
  }

  /** Returns the bytes, which Linux makes readable, of a variable that the JVM has as this value; else null. */
  public static byte[] bytes(String name, String value) {
    byte[] all;
    try {
      all = Files.readAllBytes(ENVIRONMENT);
    } catch (IOException e) {
      return null;
    }
    return Stream.of(new String(all, StandardCharsets.ISO_8859_1).split("\0"))
        .filter(entry -> entry.startsWith(name + "="))
        .map(entry -> entry.substring(name.length() + 1).getBytes(StandardCharsets.ISO_8859_1))
        .filter(bytes -> isReadAs(value, bytes))
        .findFirst()
        .orElse(null);
  }

  /**
   * Checks that the JVM's value comes from these bytes: a process that hosts it may have changed the variable since.
   */
  private static boolean isReadAs(String value, byte[] bytes) {
    return Stream.of(System.getProperty("sun.jnu.encoding"), Charset.defaultCharset().name())
        .anyMatch(charset -> value.equals(new String(bytes, Charset.forName(charset))));
  }
}
