package hsmbridge.probe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** The result in JSON. docs/development/formats.md has the format, and bridge/twin reads it. */
record ResultFile(Path file) {

  private static final String NAME = "hsmbridge-probe.json";

  /**
   * Returns the result's file, after it has checked that no run would be in vain. A run of only
   * some checks replaces an earlier result only if the user names that file.
   */
  static ResultFile of(Options options) throws Stop {
    Path out = Objects.requireNonNullElse(options.out, Path.of(""));
    Path file = Files.isDirectory(out) ? out.resolve(NAME) : out;
    boolean isPartial = options.classesOnly || !options.only.isEmpty();
    if (isPartial && Files.isDirectory(out) && Files.exists(file)) {
      throw new Stop(
          file
              + " has an earlier result, which may have more checks. Name a file with --out FILE: a twin reads both.");
    }

    Path folder = file.toAbsolutePath().getParent();
    if (!Files.isDirectory(folder) || !Files.isWritable(folder)) {
      throw new Stop(folder + " is no folder that you can write to. Name another with --out FILE.");
    }
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new Stop(file + " is no ordinary file. Name another with --out FILE.");
    }
    return new ResultFile(file);
  }

  void write(ClassComparison classes) throws IOException {
    write(List.of("\"emulated\": false", "\"clients\": {}", "\"checks\": []"), classes);
  }

  void write(
      Client client,
      Optional<Mode> mode,
      List<Answer> answers,
      Optional<String> stopped,
      ClassComparison classes)
      throws IOException {
    List<String> checks =
        answers.stream().map(answer -> entry(answer, mode.orElse(Mode.NON_FIPS))).toList();
    List<String> fields = new ArrayList<>();
    fields.add("\"emulated\": " + client.isEmulated());
    fields.add("\"mode\": " + mode.map(Mode::inJson).map(ResultFile::quoted).orElse("null"));
    fields.add("\"clients\": {\"java\": " + quoted(client.version()) + "}");
    stopped.ifPresent(reason -> fields.add("\"stopped\": " + quoted(reason)));
    fields.add("\"checks\": " + block("[", checks, "]"));
    write(fields, classes);
  }

  private void write(List<String> ofChecks, ClassComparison classes) throws IOException {
    List<String> lists =
        List.of(
            "\"do-not-link\": " + list(classes.doNotLink()),
            "\"only-aws\": " + list(classes.onlyAws()),
            "\"only-hsmbridge\": " + list(classes.onlyOurs()),
            "\"unreadable\": " + list(classes.unreadable()));
    List<String> fields = new ArrayList<>();
    fields.add("\"hsmbridge-probe\": 1");
    fields.add("\"date\": " + quoted(LocalDate.now(ZoneOffset.UTC).toString()));
    fields.addAll(ofChecks);
    fields.add("\"classes\": " + block("{", lists, "}"));

    // A twin ignores hidden files, so a probe that is killed here leaves the earlier result in
    // force.
    Path draft =
        file.resolveSibling("." + file.getFileName() + "." + ProcessHandle.current().pid());
    try {
      Files.deleteIfExists(draft);
      Files.writeString(Files.createFile(draft), block("{", fields, "}") + "\n");
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private static String entry(Answer answer, Mode mode) {
    List<String> fields = new ArrayList<>();
    fields.add("\"interface\": \"java\"");
    fields.add("\"name\": " + quoted(answer.check().name()));
    fields.add("\"outcome\": " + quoted(answer.outcome(mode).inJson()));
    fields.add("\"seen\": " + quoted(answer.seen()));

    String finding = answer.check().fact().finding();
    if (!finding.isEmpty()) {
      fields.add("\"finding\": " + quoted(finding));
    }
    if (!finding.isEmpty() && answer.isSettled()) {
      fields.add("\"refused\": " + (answer.kind() == Answer.Kind.REFUSAL));
    }
    return "{" + String.join(", ", fields) + "}";
  }

  private static String list(List<String> texts) {
    return block("[", texts.stream().map(ResultFile::quoted).toList(), "]");
  }

  private static String block(String opening, List<String> items, String closing) {
    if (items.isEmpty()) {
      return opening + closing;
    }
    return opening + "\n" + String.join(",\n", items).indent(2) + closing;
  }

  private static String quoted(String text) {
    return text.chars().mapToObj(ResultFile::escaped).collect(Collectors.joining("", "\"", "\""));
  }

  private static String escaped(int character) {
    boolean isPlain = character >= ' ' && character <= '~' && character != '"' && character != '\\';
    return isPlain ? Character.toString(character) : "\\u%04x".formatted(character);
  }
}
