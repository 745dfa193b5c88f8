package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The system that this JVM runs on. {@code bridge/locate/operating_system.py} names it alike. */
public final class OperatingSystem {

  private static final Pattern IDENTIFIER = Pattern.compile("(?m)^ID=[\"']?([\\w.-]{1,32})");

  private OperatingSystem() {}

  /**
   * Names this system.
   *
   * @return the identifier of a distribution of Linux, or else the name of the system
   */
  public static String name() {
    if (SystemText.isWindows()) {
      return System.getProperty("os.name");
    }

    String release;
    try {
      release = Files.readString(Path.of("/etc/os-release"), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return System.getProperty("os.name");
    }

    Matcher identifier = IDENTIFIER.matcher(release);
    return identifier.find() ? identifier.group(1) : "linux";
  }

  /**
   * Tells whether AWS supports a system.
   *
   * @param name as {@link #name} returns it
   * @return whether AWS has a client for it
   */
  public static boolean hasAwsClient(String name) {
    return name.matches(Rules.get("system.supported"));
  }
}
