package hsmbridge.probe;

import java.io.Console;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the probe says and asks. */
final class Terminal {

  private Terminal() {}

  static void say(String line) {
    // A server without a locale would print a question mark.
    System.out.println(Client.withoutPassword(line).replace("…", "..."));
  }

  static void plan(Path jar, List<NamedCheck> checks, String prefix, Options options, Path out) {
    say("The probe compares your cluster with hsmbridge, through " + jar + ". It will:");
    say("  - log in as a crypto user, and stop if the password is refused;");
    say(
        "  - run "
            + count(checks.size(), "check")
            + ", one at a time, each after a pause of "
            + options.pause.toMillis()
            + " ms;");
    say("  - create a few session keys for each check, and destroy them after it;");
    if (checks.stream().anyMatch(each -> each.fact().persistent())) {
      say("  - stop if the user has keys, and else create and delete a few persistent keys too;");
    }
    if (checks.stream().anyMatch(each -> each.fact().last())) {
      say("  - create a second provider at the end, which logs in again;");
    }
    say((Files.exists(out) ? "  - replace " : "  - write ") + out + ".");
    say("Its labels and IDs begin with " + prefix + ". It changes no setting, user or other key.");
    say("Many calls are meant to be refused, and may show as errors in the cluster's logs.");
  }

  static void requireConsent() throws Stop {
    Console console = System.console();
    String answer = console == null ? "" : Objects.toString(console.readLine("Go on? [y/N] "), "");
    if (!answer.strip().toLowerCase(Locale.ROOT).matches("y|yes")) {
      throw new Stop("Nothing was run. --yes runs the checks without asking.");
    }
  }

  /** Prints the checks that need attention, and the numbers. */
  static void answers(List<Answer> answers, Optional<Mode> mode) {
    Mode assumed = mode.orElse(Mode.NON_FIPS);
    for (Answer answer : answers) {
      Outcome outcome = answer.outcome(assumed);
      if (outcome != Outcome.SAME) {
        say("");
        answer(answer, outcome, assumed);
      }
    }

    String numbers =
        Stream.of(Outcome.values())
            .map(outcome -> countWith(answers, assumed, outcome) + " " + outcome.inText())
            .collect(Collectors.joining(", "));
    say("");
    say("Checks" + mode.map(known -> " in " + known + " mode").orElse("") + ": " + numbers + ".");
  }

  static void classes(ClassComparison classes) {
    list("Another signature, so that a call does not link:", classes.doNotLink());
    list("Only AWS's jar has:", classes.onlyAws());
    list("Only hsmbridge's jar has:", classes.onlyOurs());
    list("Not compared, because they need another jar or a newer JDK:", classes.unreadable());
    say(classes.summary());
  }

  private static void answer(Answer answer, Outcome outcome, Mode mode) {
    Fact fact = answer.check().fact();
    String finding = fact.finding().isEmpty() ? "" : " (" + fact.finding() + ")";
    String heading = answer.check().name() + finding + ": " + outcome.inText();
    if (outcome != Outcome.DIFFERENT) {
      say(heading + ": " + answer.text());
      return;
    }

    say(heading);
    say("  hsmbridge:    " + mode.expected(fact));
    say("  your cluster: " + answer.text());
  }

  private static long countWith(List<Answer> answers, Mode mode, Outcome outcome) {
    return answers.stream().filter(each -> each.outcome(mode) == outcome).count();
  }

  private static void list(String heading, List<String> entries) {
    if (!entries.isEmpty()) {
      say(heading);
      entries.forEach(entry -> say("  " + entry));
    }
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
