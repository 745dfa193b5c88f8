package io.hsmbridge.testing;

import io.hsmbridge.json.Json;
import io.hsmbridge.json.JsonNode;
import io.hsmbridge.locate.CommandLauncher;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A process that makes what tests of this JVM need. It starts with the first request, and ends with the JVM, however that
 * does: then its input ends, and it removes what is left.
 */
final class Supply {

  private static final String COMMAND = "temporary";
  static final Supply HSMS = new Supply();
  static final Set<AwsEndpoint> ENDPOINTS = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(Supply::report, "hsmbridge report"));
  }

  private final String[] options;
  private Process process;
  private BufferedReader answers;

  Supply(String... options) {
    this.options = options;
  }

  /** Returns options as a request has them, behind the strictness that the system property asks for. */
  static String line(String... options) {
    String strict = System.getProperty("hsmbridge.as.aws", "");
    return Stream.concat(strict.isEmpty() ? Stream.of() : Stream.of("--as-aws=" + strict), Stream.of(options))
        .map(word -> word.replaceAll("[\\s'\"\\\\#]", "\\\\$0"))
        .collect(Collectors.joining(" "));
  }

  private static void report() {
    // Surefire and Gradle have closed their System.err by now, and Surefire's own channel is the standard output.
    PrintStream terminal = new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
    try {
      ENDPOINTS.forEach(AwsEndpoint::close);
      terminal.print(HSMS.process == null ? "" : HSMS.ask("report").get("text"));
    } catch (IOException | RuntimeException e) {
      terminal.println("hsmbridge has no report of this run: " + e.getMessage());
    }
  }

  /** Sends a line, and returns the values of the answer as texts; throws what the function makes of an error. */
  Map<String, String> ask(String request, Function<IOException, RuntimeException> failure) {
    try {
      return ask(request);
    } catch (IOException e) {
      throw failure.apply(e);
    }
  }

  synchronized Map<String, String> ask(String request) throws IOException {
    if (process == null || !process.isAlive()) {
      process = CommandLauncher.startWithPipes(Stream.concat(Stream.of(COMMAND), Stream.of(options)).toArray(String[]::new));
      answers = process.inputReader(StandardCharsets.US_ASCII);
    }
    String answer;
    try {
      process.getOutputStream().write((request.replace('\n', ' ') + "\n").getBytes(StandardCharsets.UTF_8));
      process.getOutputStream().flush();
      answer = answers.readLine();
    } catch (IOException e) {
      answer = null;
    }
    if (answer == null) {
      String said = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
      process = null;
      throw new IOException("`hsmbridge " + COMMAND + "` ended. " + said.strip());
    }
    JsonNode result = Json.parse(Path.of(COMMAND), answer);
    if (result.text("error") != null) {
      throw new IOException(result.text("error"));
    }
    return result.members("the answer").entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, each -> String.valueOf(each.getValue().value())));
  }

  /** Ends the process, and waits until it has removed everything. */
  synchronized void end() throws IOException {
    if (process != null) {
      process.getOutputStream().close();
      answers.readLine();
      process = null;
    }
  }
}
