package io.hsmbridge.locate;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/** The table {@code bridge/locate/which_hsm.properties}, which the build packs into the jar. */
final class Rules {

  private static final Properties TABLE = new Properties();

  static {
    try (InputStream in = Rules.class.getResourceAsStream("which_hsm.properties")) {
      TABLE.load(Objects.requireNonNull(in, "The jar has no io/hsmbridge/locate/which_hsm.properties."));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Rules() {}

  static String get(String name) {
    return TABLE.getProperty(name);
  }

  static List<String> list(String name) {
    return List.of(get(name).split(", "));
  }

  /** Returns the items after the type of a configuration key: its members, or its values. */
  static List<String> items(String key) {
    List<String> rule = list("key." + key);
    return rule.subList(1, rule.size());
  }

  static String error(String name, Object... values) {
    return get("error." + name).formatted(values) + ".";
  }
}
