package io.hsmbridge.testing;

import io.hsmbridge.json.Json;
import io.hsmbridge.json.JsonNode;
import io.hsmbridge.locate.CommandLauncher;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A process that makes what tests of this JVM need. It starts with the first request, and ends with the JVM, however that
 * does: then its input ends, and it removes what is left.
 */
final class Supply {

  private static final String COMMAND = "temporary";

  private final String[] options;
  private Process process;
  private BufferedReader answers;

  Supply(String... options) {
    this.options = options;
  }

  /** Sends a line, and returns the answer. */
  synchronized JsonNode ask(String request) throws IOException {
    if (process == null || !process.isAlive()) {
      process = CommandLauncher.withPipes(Stream.concat(Stream.of(COMMAND), Stream.of(options)).toArray(String[]::new));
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
    return result;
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
