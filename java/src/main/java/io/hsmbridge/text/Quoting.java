package io.hsmbridge.text;

import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Quotes labels, paths and other user text for messages and commands, as {@code bridge/quoting.py}
 * does.
 */
public final class Quoting {

  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Z}&&[^ ]]");
  private static final Pattern ESCAPED_IN_SHELL = Pattern.compile("[\\p{C}\\p{Z}'\\\\#:&&[^ ]]");
  private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");
  private static final Pattern PLAIN_IN_POWERSHELL =
      Pattern.compile("(--|-(?=\\w+$))?[\\w.\\\\/][\\w.\\\\/:=+-]*");

  /** Typographic quotes end a string too: see PowerShell's about_Quoting_Rules. */
  private static final Pattern QUOTE_IN_POWERSHELL = Pattern.compile("['\u2018-\u201b]");

  /** The first character of a command for CI; {@code bridge/system/ci_logs.py} has the sources. */
  private static final Pattern CI_COMMAND_START =
      Pattern.compile("#(?=#[A-Za-z]*+\\[)|:(?<![^ \\n]:)(?=:[A-Za-z-]++(?:::| |$))");

  private Quoting() {}

  /**
   * Escapes as JSON does, so that no name can fake a line, control a terminal, or give a command to
   * CI.
   */
  public static String printable(Object value) {
    String line = replaceEach(String.valueOf(value), UNPRINTABLE, Quoting::jsonEscape);
    return replaceEach(line, CI_COMMAND_START, Quoting::jsonEscape);
  }

  /** Returns the simple name of a value's class; "null" for null. */
  public static String type(Object value) {
    if (value == null) {
      return "null";
    }
    if (value instanceof PythonValue python) {
      return python.description();
    }
    String name = value.getClass().getSimpleName();
    return name.isEmpty() ? value.getClass().getName() : name;
  }

  /** Returns an exception's message, or if it has none, the words in its name. */
  public static String reason(Exception e) {
    boolean onlyPath = e instanceof FileSystemException file && file.getReason() == null;
    if (e.getMessage() != null && !onlyPath) {
      return e.getMessage();
    }
    String name = e.getClass().getSimpleName().replace("Exception", "");
    return name.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
  }

  /** Quotes a value for a command that users paste into a shell; on Windows, into PowerShell. */
  public static String forShell(Object value) {
    String text = value.toString();
    if (SystemText.isWindows()) {
      return forPowerShell(text);
    }
    if (!printable(text).equals(text)) {
      return "$'" + replaceEach(text, ESCAPED_IN_SHELL, Quoting::shellEscape) + "'";
    }
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    return "'" + text.replace("'", "'\"'\"'") + "'";
  }

  private static String forPowerShell(String text) {
    if (PLAIN_IN_POWERSHELL.matcher(text).matches()) {
      return text;
    }
    return "'" + printable(replaceEach(text, QUOTE_IN_POWERSHELL, quote -> quote + quote)) + "'";
  }

  private static String replaceEach(String text, Pattern pattern, Function<String, String> escape) {
    return pattern
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(escape.apply(found.group())));
  }

  private static String jsonEscape(String character) {
    int letter = "\b\t\n\f\r".indexOf(character);
    if (letter >= 0) {
      return "\\" + "btnfr".charAt(letter);
    }
    StringBuilder result = new StringBuilder();
    character.chars().forEach(unit -> result.append(String.format("\\u%04x", unit)));
    return result.toString();
  }

  private static String shellEscape(String character) {
    return HexFormat.of().withPrefix("\\x").formatHex(character.getBytes(StandardCharsets.UTF_8));
  }
}
