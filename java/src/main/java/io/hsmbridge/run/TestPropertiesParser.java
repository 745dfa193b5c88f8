package io.hsmbridge.run;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Spellings;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a {@link TestProperties}. A mistake is an {@link IllegalArgumentException} with a clause.
 */
final class TestPropertiesParser {

  /** Those that end with a dot are followed by the name of a user or a finding. */
  private static final List<String> KEYS =
      List.of(
          "hsm-type",
          "mode",
          "hsms",
          "twin",
          "configure-jce",
          "user.",
          "environment-login",
          "accept.",
          "expect.",
          "fail-on");

  private static final List<String> LEVELS =
      List.of(TestProperties.DEFAULT_LEVEL, "fails", "never");

  /** Web pages and chats put it into the lines that people copy. */
  private static final char NO_BREAK_SPACE = '\u00a0';

  private static final Pattern TWIN_LINE = Pattern.compile("(?im)^[ \\t]*twin\\b.*");

  /** The backslashes of a Windows path, but not those of an escaped letter or a continued line. */
  private static final Pattern SEPARATOR = Pattern.compile("\\\\++(?!u\\p{XDigit}{4}|$)");

  /** The values by their keys, which have the spelling of {@link #KEYS}. */
  private final Map<String, String> values = new LinkedHashMap<>();

  TestPropertiesParser(byte[] content) throws IOException {
    String text = withSlashesInTwin(decode(content).replace(NO_BREAK_SPACE, ' '));

    // Properties knows neither the order of its keys, nor that one stands twice.
    @SuppressWarnings("serial")
    Properties reader =
        new Properties() {
          @Override
          public Object put(Object key, Object value) {
            add(key.toString(), value.toString().strip());
            return null;
          }
        };
    reader.load(new StringReader(text));
  }

  /** Latin-1 is the traditional encoding of such files, and some IDEs still save them so. */
  private static String decode(byte[] content) {
    try {
      return Text.decode(content);
    } catch (IOException e) {
      return new String(content, StandardCharsets.ISO_8859_1);
    }
  }

  private static String withSlashesInTwin(String text) {
    return TWIN_LINE
        .matcher(text)
        .replaceAll(
            line -> Matcher.quoteReplacement(SEPARATOR.matcher(line.group()).replaceAll("/")));
  }

  private void add(String given, String value) {
    // Up to the first dot, with it; or else all.
    int end = given.contains(".") ? given.indexOf('.') + 1 : given.length();
    String kind = Spellings.plain(given.substring(0, end));
    String known =
        KEYS.stream()
            .filter(each -> Spellings.plain(each).equals(kind))
            .findFirst()
            .orElseThrow(() -> unknownKey(given));

    String key = known + given.substring(end).toLowerCase(Locale.ROOT);
    if (values.put(key, value) != null) {
      throw new IllegalArgumentException(
          "it has the key " + Quoting.printable(key) + " twice. Keep one line");
    }
  }

  private static IllegalArgumentException unknownKey(String given) {
    // The name of a user or a finding would hide what comes before it.
    String compared = given.replaceFirst("^hsmbridge\\.", "").replaceFirst("(?s)\\..*", ".");
    String nearest = Spellings.nearest(compared, KEYS).replace(".", ".NAME");
    return new IllegalArgumentException(
        "there is no key \"%s\". The nearest is %s, and docs/testing.md lists all"
            .formatted(Quoting.printable(given), nearest));
  }

  TestProperties parse(String place) {
    Shape shape =
        new Shape(
            Shape.DEFAULT.asAws(),
            word("hsm-type"),
            word("mode"),
            word("hsms"),
            twin(),
            Switches.parse(word("configure-jce")));

    Optional<String> login =
        Optional.of(word("environment-login").toLowerCase(Locale.ROOT))
            .filter(name -> !name.isEmpty());
    return new TestProperties(
        place, shape, users(login), login, named("accept."), named("expect."), failOn());
  }

  /** Returns a value without the comment and the quotes that other formats allow; else empty. */
  private String word(String key) {
    String value = values.getOrDefault(key, "").replaceFirst("(?s)(^|\\s)#.*", "").strip();
    return unquoted(value);
  }

  private static String unquoted(String value) {
    return value.replaceFirst("^([\"'])([^\"']*)\\1$", "$2");
  }

  private List<Path> twin() {
    return Arrays.stream(word("twin").split(","))
        .map(path -> unquoted(path.strip()))
        .filter(path -> !path.isEmpty())
        .map(Path::of)
        .toList();
  }

  private Map<String, String> named(String prefix) {
    Map<String, String> found = new LinkedHashMap<>();
    values.forEach(
        (key, value) -> {
          if (key.startsWith(prefix)) {
            found.put(key.substring(prefix.length()), value);
          }
        });
    return Collections.unmodifiableMap(found);
  }

  private Map<String, String> users(Optional<String> login) {
    Map<String, String> listed = named("user.");
    if (login.isEmpty()) {
      return listed;
    }
    if (!listed.containsKey(login.get())) {
      throw new IllegalArgumentException(
          "environment-login is the name of a user, but there is no line user."
              + Quoting.printable(login.get())
              + ". Add that with a password, or correct the name");
    }

    Map<String, String> users = new LinkedHashMap<>();
    users.put(login.get(), listed.get(login.get()));
    users.putAll(listed);
    return Collections.unmodifiableMap(users);
  }

  private String failOn() {
    String given = word("fail-on");
    return LEVELS.stream()
        .filter(level -> given.isEmpty() || Spellings.plain(level).equals(Spellings.plain(given)))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "fail-on is may-fail, fails or never, not \"%s\""
                        .formatted(Quoting.printable(given))));
  }
}
