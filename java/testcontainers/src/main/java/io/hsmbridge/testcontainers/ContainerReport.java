package io.hsmbridge.testcontainers;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.testcontainers.containers.Container.ExecResult;

/** Asks {@code hsmbridge report} in a container whether the findings fail the tests. */
final class ContainerReport {

  private static final int CHECK_FAILS = 3;
  private static final Pattern FAILING = Pattern.compile("\"verdict\": ?\"(fails|may-fail)\"");
  private static final String NAME = "\"row\":";

  private final HsmBridgeContainer container;
  private final List<String> options = new ArrayList<>();
  private final Set<String> thrown = new HashSet<>();

  ContainerReport(HsmBridgeContainer container) {
    this.container = container;
  }

  void addOptions(String... more) {
    options.addAll(List.of(more));
  }

  /** Forgets the failures of an earlier start. */
  void begin() {
    thrown.clear();
  }

  String text() {
    return run().getStdout();
  }

  /**
   * Returns the error for the findings so far, if they fail the tests.
   *
   * @param again whether to return it also if an earlier error has named all of them
   */
  Optional<AssertionError> failure(boolean again) {
    ExecResult result = run("--check", "--json");
    // The check also fails if no program has used a key, which is no fault of a test.
    if (result.getExitCode() != CHECK_FAILS || !FAILING.matcher(result.getStdout()).find()) {
      return Optional.empty();
    }

    // A finding's name is its first key, and its own verdict one of the later ones.
    List<String> findings =
        Stream.of(result.getStdout().split(NAME))
            .skip(1)
            .filter(FAILING.asPredicate())
            .map(finding -> finding.split(",", 2)[0])
            .toList();
    boolean isNew = thrown.addAll(findings);
    return again || isNew ? Optional.of(new AssertionError(text())) : Optional.empty();
  }

  private ExecResult run(String... first) {
    List<String> command = new ArrayList<>(List.of("hsmbridge", "report"));
    command.addAll(List.of(first));
    command.addAll(options);
    return container.run(Set.of(0, CHECK_FAILS), command.toArray(String[]::new));
  }
}
