package hsmbridge.probe;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** The command line. An option that was not given is null or empty. */
final class Options {

  static final String HELP =
      """
      Usage: java -jar hsmbridge-probe.jar [OPTIONS]

      Measure how your AWS CloudHSM cluster differs from hsmbridge, for a twin.
      Run it on a machine of your application. It says what it will do, and asks.
      HSM_USER and HSM_PASSWORD log in; without them, it asks for the login.

      Examples:
        java -jar hsmbridge-probe.jar --out production/probe.json
        java -jar hsmbridge-probe.jar --classes-only --jar cloudhsm-jce-5.18.1.jar

      Options:
        --jar FILE          AWS's jar; by default the one that its client has installed.
        --out FILE          The result; by default hsmbridge-probe.json.
        --classes-only      Only compare AWS's classes with hsmbridge's; needs no cluster.
        --persistent-keys   Also run the checks that create persistent keys or list keys.
                            The user must have no keys.
        --only NAME...      Run only these checks.
        --mode MODE         fips or non-fips; by default the mode that the answers show.
        --pause SECONDS     The time before each check; by default 0.25.
        --yes               Do not ask.
        --help              Show this.

      Exit codes: 0 if all is the same; 1 if something differs, is not settled, or could not
      be removed; 2 if nothing was run.
      """;

  Path jar;
  Path out;
  Mode mode;
  Duration pause = Duration.ofMillis(250);
  final Set<String> only = new LinkedHashSet<>();
  boolean classesOnly;
  boolean persistentKeys;
  boolean yes;
  boolean help;

  Options(String... arguments) throws Stop {
    Deque<String> words = new ArrayDeque<>();
    for (String argument : arguments) {
      words.addAll(List.of(argument.split("=", argument.startsWith("--") ? 2 : 1)));
    }
    while (!words.isEmpty()) {
      take(words.pop(), words);
    }
  }

  private void take(String option, Deque<String> rest) throws Stop {
    switch (option) {
      case "--jar" -> jar = path(option, value(option, rest));
      case "--out" -> out = path(option, value(option, rest));
      case "--mode" -> mode = mode(value(option, rest));
      case "--pause" -> pause = pause(value(option, rest));
      case "--only" -> {
        do {
          only.add(value(option, rest));
        } while (hasValue(rest));
      }
      case "--classes-only" -> classesOnly = true;
      case "--persistent-keys" -> persistentKeys = true;
      case "--yes" -> yes = true;
      case "--help", "-h" -> help = true;
      // A word that is no option may be a password.
      default ->
          throw new Stop(
              "The probe has no "
                  + (option.matches("--[a-z-]+") ? "option " + option : "such argument")
                  + ". --help lists its options.");
    }
  }

  private static boolean hasValue(Deque<String> rest) {
    return !rest.isEmpty() && !rest.peek().startsWith("--");
  }

  private static String value(String option, Deque<String> rest) throws Stop {
    if (!hasValue(rest) || rest.peek().isEmpty()) {
      throw new Stop(option + " needs a value. --help has examples.");
    }
    return rest.pop();
  }

  private static Path path(String option, String text) throws Stop {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new Stop(option + " needs a file's name, which this is not: " + e.getReason() + ".");
    }
  }

  private static Mode mode(String text) throws Stop {
    return switch (text.toLowerCase(Locale.ROOT).replaceAll("[-_]", "")) {
      case "fips" -> Mode.FIPS;
      case "nonfips" -> Mode.NON_FIPS;
      default -> throw new Stop("--mode takes fips or non-fips.");
    };
  }

  private static Duration pause(String text) throws Stop {
    if (!text.matches("\\d{1,2}(\\.\\d*)?|\\.\\d+")) {
      throw new Stop("--pause takes seconds below 100, such as 0.25.");
    }
    return Duration.ofMillis(Math.round(Double.parseDouble(text) * 1000));
  }
}
