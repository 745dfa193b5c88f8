package io.hsmbridge.run;

import io.hsmbridge.caller.Runners;
import io.hsmbridge.engine.RefusalTexts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Why a test fails.
 *
 * @param text its findings, with their remedies
 * @param names theirs in docs/reference/findings.md
 * @param acceptable those of the names that lose no data, and so may be harmless
 * @param refusals those of the names whose refusal the program has met
 * @param subjects the narrowest that cover them, such as {@code hkdf@com.example.Keys}
 * @param frames those of the first place at which the program has caused them
 * @param switches for {@code configure-jce} and {@code configure-pkcs11}, what the remedies ask for
 */
public record Failure(
    String text,
    List<String> names,
    List<String> acceptable,
    List<String> refusals,
    List<String> subjects,
    List<StackTraceElement> frames,
    Map<String, String> switches) {

  /** Where a test declares something. */
  public enum Form {
    /** {@code hsmbridge.properties}, which applies under every runner. */
    FILE(
        "add to " + PropertiesFile.NAME,
        "accept.%s = REASON",
        "expect.%s = REASON",
        "configure-jce = %s"),

    /** The annotations of a test or its class. */
    ANNOTATIONS(
        "add to the test or its class",
        "@AcceptFinding(name = \"%s\", reason = \"...\")",
        "@ExpectFinding(name = \"%s\", reason = \"...\")",
        "@CloudHsmTest(configureJce = \"%s\")"),

    /** The options of a {@code TemporaryHsm}, or of its {@code aws}. */
    OPTIONS(
        "add to the options of TemporaryHsm",
        "\"--accept\", \"%s=REASON\"",
        "\"--expect\", \"%s=REASON\"",
        "\"--properties\", FILE, where that file has the line: configure-jce = %s");

    private final String where;
    private final String accept;
    private final String expect;
    private final String configure;

    Form(String where, String accept, String expect, String configure) {
      this.where = where;
      this.accept = accept;
      this.expect = expect;
      this.configure = configure;
    }

    /** Returns those that a test with annotations can use, the nearest first. */
    public static List<Form> allOf(LoginMode mode) {
      return mode == LoginMode.PROGRAM ? List.of(ANNOTATIONS, FILE) : List.of(ANNOTATIONS);
    }

    private String advice(String condition, String line) {
      return "If " + condition + ", " + where + ":\n  " + line;
    }
  }

  private static final String STRAYED =
      "This test has used the provider of another class, whose HSM is another cluster than this"
          + " test describes. A static field or a cached bean has kept that provider. Describe the"
          + " same cluster for both classes, or give each class its own JVM: -DreuseForks=false in"
          + " Maven, forkEvery = 1 in Gradle.";

  /** Returns a failure that is no finding. */
  static Failure of(String text) {
    return new Failure(text, List.of(), List.of(), List.of(), List.of(), List.of(), Map.of());
  }

  /**
   * Returns the failure in the answer to a check. Under a test runner, it also prints the test's
   * findings and notes: only its output gets into the XML reports of both Surefire and Gradle.
   */
  static Optional<Failure> in(Map<String, String> answer) {
    if (answer.containsKey("notes") && Runners.isCalling()) {
      answer.get("notes").lines().forEach(line -> System.out.println("hsmbridge: " + line));
    }

    List<String> texts = new ArrayList<>();
    if (answer.containsKey("text")) {
      texts.add(answer.get("text"));
    }
    if (answer.containsKey("strayed")) {
      texts.add(STRAYED);
    }
    if (texts.isEmpty()) {
      return Optional.empty();
    }

    return Optional.of(
        new Failure(
            String.join("\n\n", texts),
            answer.getOrDefault("names", "").lines().toList(),
            answer.getOrDefault("acceptable", "").lines().toList(),
            answer.getOrDefault("refusals", "").lines().toList(),
            answer.getOrDefault("subjects", "").lines().toList(),
            answer.getOrDefault("frames", "").lines().map(Failure::frameIn).toList(),
            TestProperties.named("configure-", answer)));
  }

  /** The line has class, method, file and line number, with tabs between them. */
  private static StackTraceElement frameIn(String line) {
    String[] parts = line.split("\t");
    return new StackTraceElement(parts[0], parts[1], parts[2], Integer.parseInt(parts[3]));
  }

  /**
   * Returns the error of the test, with the declarations that would make it pass.
   *
   * @param forms those that the test can use, the nearest first
   * @param thrown the exception that has ended the test, which becomes the cause; or null
   */
  public AssertionError asError(List<Form> forms, Throwable thrown) {
    List<String> paragraphs = new ArrayList<>(List.of(text));
    paragraphs.addAll(adviceOnSwitches(forms.get(forms.size() - 1)));
    if (!acceptable.isEmpty()) {
      declarationFor(acceptable.get(0), forms, thrown).ifPresent(paragraphs::add);
    }
    return FailedTests.newError(String.join("\n\n", paragraphs), ShortCause.of(thrown));
  }

  private List<String> adviceOnSwitches(Form form) {
    String condition = "production has this switch";
    List<String> advice = new ArrayList<>();
    if (switches.containsKey("jce")) {
      advice.add(form.advice(condition, form.configure.formatted(switches.get("jce"))));
    }
    if (switches.containsKey("pkcs11")) {
      advice.add(Form.FILE.advice(condition, "configure-pkcs11 = " + switches.get("pkcs11")));
    }
    return advice;
  }

  /**
   * Accepting lifts only the strict mode's refusals, and changes the path of a program that catches
   * one. Expecting does not help a test that the refusal has ended.
   */
  private Optional<String> declarationFor(String name, List<Form> forms, Throwable thrown) {
    boolean isRefused = refusals.contains(name);
    if (isRefused && thrown == null) {
      String condition = "you expect this error, as in a probe or a negative test";
      return Optional.of(advice(condition, forms, each -> linesOf(each, each.expect, name)));
    }

    boolean isLifted =
        !isRefused
            || ShortCause.chainOf(thrown).stream()
                .anyMatch(each -> RefusalTexts.isByStrictMode(each, name));
    if (!isLifted) {
      return Optional.empty();
    }
    return Optional.of(
        advice(
            "this does no harm in your production",
            forms,
            each -> linesOf(each, each.accept, name)));
  }

  /** An annotation applies to its test alone. Any other form gets the narrowest scopes. */
  private String linesOf(Form form, String line, String name) {
    if (form == Form.ANNOTATIONS) {
      return line.formatted(name);
    }
    return subjects.stream()
        .filter(subject -> (subject + "@").startsWith(name + "@"))
        .map(line::formatted)
        .collect(Collectors.joining("\n  "));
  }

  /**
   * Any test can be the first to run the start-up code, so only {@code hsmbridge.properties} can
   * declare its findings.
   */
  private static String advice(String condition, List<Form> forms, Function<Form, String> line) {
    Form nearest = forms.get(0);
    String advice = nearest.advice(condition, line.apply(nearest));
    for (Form wider : forms.subList(1, forms.size())) {
      advice +=
          "\n" + wider.advice("that holds for all tests, or for start-up code", line.apply(wider));
    }
    return advice;
  }
}
