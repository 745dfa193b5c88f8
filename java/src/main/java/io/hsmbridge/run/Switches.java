package io.hsmbridge.run;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.Spellings;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Switches of AWS's {@code configure-jce}.
 *
 * @param options what they write into {@code options} of {@code cloudhsm-jce.cfg}, as JSON
 */
public record Switches(Map<String, String> options) {

  public static final Switches NONE = new Switches(Map.of());

  private static final String RETRY = "--default-retry-mode=";
  private static final Map<String, Map.Entry<String, String>> KNOWN = new TreeMap<>();

  static {
    for (String key : Rules.list("switches.jce")) {
      add(key);
    }
  }

  public Switches {
    options = Map.copyOf(options);
  }

  /** Adds a switch for each value of an option. */
  private static void add(String key) {
    String name = "--" + key.replace('_', '-');
    if (Rules.items(key).isEmpty()) {
      String opposite = name.startsWith("--enable-") ? "--disable-" : "--enable-";
      KNOWN.put(name, Map.entry(key, "true"));
      KNOWN.put(name.replaceFirst("--\\w+-", opposite), Map.entry(key, "false"));
    }
    for (String choice : Rules.items(key)) {
      KNOWN.put(name + "=" + choice, Map.entry(key, '"' + choice + '"'));
    }
  }

  /**
   * Parses switches as they stand in a command line, with spaces or commas between them.
   *
   * @throws IllegalArgumentException for an unknown one, with the nearest
   */
  public static Switches parse(String line) {
    String joined = line.replaceAll("--default-retry-mode\\s+", RETRY);
    Map<String, String> options = new HashMap<>();
    for (String word : joined.split("[\\s,]+")) {
      Map.Entry<String, String> option = KNOWN.get(word);
      if (option != null) {
        options.put(option.getKey(), option.getValue());
      } else if (!word.isEmpty()) {
        throw new IllegalArgumentException(
            "\"%s\" is no switch of configure-jce. %s"
                .formatted(Quoting.printable(word), remedyFor(word)));
      }
    }
    return new Switches(options);
  }

  private static String remedyFor(String word) {
    return word.matches("(?i).*(able|retry).*")
        ? "The nearest is " + Spellings.nearest(word, KNOWN.keySet())
        : "Leave out addresses, files and logging: a test has its own";
  }

  /** Returns these switches, followed by others. */
  Switches then(Switches later) {
    Map<String, String> all = new HashMap<>(options);
    all.putAll(later.options);
    return new Switches(all);
  }

  /** Returns a {@code cloudhsm-jce.cfg} with these switches, and without servers. */
  public String asConfiguration() {
    if (options.isEmpty()) {
      return "{}";
    }
    String members =
        options.entrySet().stream()
            .map(each -> "\"" + each.getKey() + "\": " + each.getValue())
            .collect(Collectors.joining(", "));
    return "{\"clusters\": [{\"cluster\": {\"options\": {" + members + "}}}]}";
  }
}
