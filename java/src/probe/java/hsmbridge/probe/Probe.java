package hsmbridge.probe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The command: it plans, asks, runs the checks, and writes the result. */
public final class Probe {

  private static final int SAME = 0;
  private static final int DIFFERENT = 1;
  private static final int NOTHING_RUN = 2;

  private final Options options;
  private final Path jar;
  private volatile boolean isInterrupted;

  private Probe(Options options) throws Stop, IOException {
    this.options = options;
    this.jar = options.jar == null ? Client.installedJar() : options.jar;
  }

  public static void main(String[] arguments)
      throws InterruptedException, ReflectiveOperationException {
    int code;
    try {
      code = run(new Options(arguments));
    } catch (Stop e) {
      System.err.println(Client.withoutPassword(e.getMessage()));
      code = NOTHING_RUN;
    } catch (IOException e) {
      System.err.println("A file cannot be read or written: " + Texts.of(e));
      code = NOTHING_RUN;
    }
    System.exit(code);
  }

  private static int run(Options options)
      throws Stop, IOException, InterruptedException, ReflectiveOperationException {
    if (options.help) {
      System.out.print(Options.HELP);
      return SAME;
    }

    Probe probe = new Probe(options);
    return options.classesOnly ? probe.compareClasses() : probe.measure();
  }

  private int compareClasses() throws Stop, IOException {
    ClassComparison classes = ClassComparison.of(jar);
    Terminal.classes(classes);
    if (options.out != null) {
      ResultFile.of(options).write(classes);
    }
    return classes.hasDifferences() ? DIFFERENT : SAME;
  }

  private int measure()
      throws Stop, IOException, InterruptedException, ReflectiveOperationException {
    List<NamedCheck> all = NamedCheck.all();
    List<NamedCheck> chosen = chosen(all);
    ResultFile result = ResultFile.of(options);
    ClassComparison classes = ClassComparison.of(jar);
    String prefix = "probe-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt()) + "-";

    Terminal.plan(jar, chosen, prefix, options, result.file());
    if (!options.yes) {
      Terminal.requireConsent();
    }
    Client.requireLogin();
    Client client = Client.connect(jar);
    Runner runner = new Runner(client.api(), client.provider(), prefix, options.pause);
    if (chosen.stream().anyMatch(each -> each.fact().persistent())) {
      runner.requireUserWithoutKeys();
    }

    List<Answer> answers = runUntilInterrupted(runner, chosen);
    if (isInterrupted) {
      return DIFFERENT;
    }

    Optional<Mode> mode = Optional.ofNullable(options.mode).or(() -> Mode.of(answers));
    Terminal.answers(answers, mode);
    Terminal.say(classes.summary());
    if (classes.hasDifferences()) {
      Terminal.say("--classes-only lists them.");
    }
    runner
        .ending()
        .ifPresent(reason -> Terminal.say("The probe has stopped, because " + reason + "."));
    if (runner.ending().isPresent() && Files.exists(result.file())) {
      Terminal.say(result.file() + " keeps its earlier result. Run the probe again later.");
      return DIFFERENT;
    }

    result.write(client, mode, withSkipped(all, answers), runner.ending(), classes);
    sayWhatToDo(client, result, all);

    Mode assumed = mode.orElse(Mode.NON_FIPS);
    boolean isSame =
        answers.stream()
            .map(each -> each.outcome(assumed))
            .allMatch(outcome -> outcome == Outcome.SAME || outcome == Outcome.SKIPPED);
    return isSame && runner.ending().isEmpty() ? SAME : DIFFERENT;
  }

  private List<NamedCheck> chosen(List<NamedCheck> all) throws Stop {
    for (String name : options.only) {
      Optional<NamedCheck> check = all.stream().filter(each -> each.name().equals(name)).findAny();
      if (check.isEmpty()) {
        throw new Stop("There is no check " + name + ". A result has all names.");
      }
      if (!isAllowed(check.get())) {
        throw new Stop("The check " + name + " runs only with --persistent-keys.");
      }
    }
    return all.stream()
        .filter(each -> options.only.isEmpty() || options.only.contains(each.name()))
        .filter(this::isAllowed)
        .toList();
  }

  private boolean isAllowed(NamedCheck check) {
    return options.persistentKeys || !check.fact().persistent();
  }

  /** Runs the checks. After Ctrl-C, the JVM waits until the current one has removed its keys. */
  private List<Answer> runUntilInterrupted(Runner runner, List<NamedCheck> checks)
      throws InterruptedException {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Runnable interrupt =
        () -> {
          if (!ended.isDone()) {
            System.err.println(
                "Stopping. The current check first removes its keys, which may take a minute.");
          }
          isInterrupted = true;
          runner.end("the probe was interrupted");
          ended.join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(interrupt));

    List<Answer> answers = new ArrayList<>();
    try {
      for (NamedCheck check : checks) {
        if (runner.ending().isEmpty()) {
          Terminal.say("[" + (answers.size() + 1) + "/" + checks.size() + "] " + check.name());
        }
        answers.add(runner.run(check));
      }
    } finally {
      runner.left().forEach(key -> System.err.println("Not removed: " + key));
      ended.complete(null);
    }
    return answers;
  }

  /** Adds the checks that were not chosen, so that a part of a finding's checks settles nothing. */
  private static List<Answer> withSkipped(List<NamedCheck> all, List<Answer> answers) {
    return all.stream()
        .map(
            check ->
                answers.stream()
                    .filter(answer -> answer.check() == check)
                    .findAny()
                    .orElse(Answer.skipped(check, "not chosen")))
        .toList();
  }

  private void sayWhatToDo(Client client, ResultFile result, List<NamedCheck> all) {
    long onRequest = all.stream().filter(check -> !isAllowed(check)).count();
    if (onRequest > 0 && options.only.isEmpty()) {
      Terminal.say(
          onRequest + " more checks run with --persistent-keys, for a user who has no keys.");
    }

    Terminal.say("The result is in " + result.file() + ".");
    if (client.isEmulated()) {
      Terminal.say("It was measured against hsmbridge itself, so it settles nothing in a twin.");
    } else {
      Terminal.say("Put it into the folder of your twin.");
    }
  }
}
