package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import io.hsmbridge.text.Text;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The user's settings: a system property such as {@code hsmbridge.tls.ca}, or else an environment
 * variable such as {@code HSMBRIDGE_TLS_CA}. An empty one counts as not set.
 */
public enum Variables {
  HOME,
  CONFIG,
  COMMAND,
  CACHE,
  AUTOSTART,
  ENDPOINT,
  TLS_CA,
  TLS_CA_DATA,
  TLS_CERT,
  TLS_KEY,
  APPROVAL_FILE,
  AS_AWS;

  private final String variable = "HSMBRIDGE_" + name();
  private final String property = variable.toLowerCase(Locale.ROOT).replace('_', '.');

  static boolean isSet(String variable) {
    return valueOf(variable.substring("HSMBRIDGE_".length())).get() != null;
  }

  /**
   * Returns the variables that name the program's run of tests, as docs/development/protocol.md has
   * them.
   */
  static String ofRun() {
    StringBuilder lines = new StringBuilder();
    for (String name : Rules.list("run.variables")) {
      String value = System.getenv(name);
      if (value != null) {
        lines.append(name).append('=').append(value.replaceAll("[^ -~]", "?")).append('\n');
      }
    }
    return lines.toString();
  }

  /** Returns whether the program itself has set this, or the command line of its JVM. */
  public boolean isProperty() {
    return !System.getProperty(property, "").isEmpty();
  }

  /**
   * Returns whether only this one is a property: a program's own choice takes precedence over its
   * terminal's.
   */
  boolean overrides(Variables other) {
    return isProperty() && !other.isProperty();
  }

  /** Returns the value; null if it is not set. */
  public String get() {
    String value = isProperty() ? System.getProperty(property) : System.getenv(variable);
    value = value == null ? "" : Text.clean(value);
    return value.isEmpty() ? null : value;
  }

  /** Returns the value as a path; a leading {@code ~} is the user's home folder, as in a shell. */
  public Path path() throws IOException {
    String value = get();
    if (value == null) {
      return null;
    }
    boolean hasTilde =
        value.equals("~") || value.startsWith("~/") || value.startsWith("~" + File.separator);
    return Home.absolute(toString(), hasTilde ? Home.userFolder() + value.substring(1) : value);
  }

  boolean flag(boolean otherwise) throws IOException {
    String value = get();
    return switch (value == null ? "" : value.toLowerCase(Locale.ROOT)) {
      case "" -> otherwise;
      case "true" -> true;
      case "false" -> false;
      default -> throw new IOException(this + " must be true or false, not \"" + value + "\".");
    };
  }

  /** Returns the name of the property or variable that is set, or could be. */
  @Override
  public String toString() {
    return isProperty() ? "-D" + property : variable;
  }
}
