package io.hsmbridge.locate;

import io.hsmbridge.text.SystemText;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Starts the command {@code hsmbridge} of this computer. */
public final class CommandLauncher {

  /** The variables that it needs. It gets no others: it may outlive the program, and other programs can read them. */
  private static final Pattern PASSED_ON =
      Pattern.compile(
          "HOME|USER|LOGNAME|LANG|LANGUAGE|LC_[A-Z]+|TZ|TMPDIR|XDG_[A-Z_]+|VIRTUAL_ENV|JAVA_HOME"
              + "|HSMBRIDGE_(?!.*PASSWORD)[A-Z_]+");

  private CommandLauncher() {}

  /** Starts the command with pipes for all three streams. */
  public static Process withPipes(String... arguments) throws IOException {
    if (SystemText.isWindows()) {
      throw new IOException(
          "the command hsmbridge does not run on Windows; use HsmBridgeContainer of hsmbridge-testcontainers instead");
    }
    return start(Home.find(), Redirect.PIPE, Redirect.PIPE, Redirect.PIPE, arguments);
  }

  static Process start(Home home, Redirect input, Redirect output, Redirect error, String... arguments)
      throws IOException {
    Path program = CommandFinder.find(home);
    if (program == null) {
      throw missing(null);
    }
    ProcessBuilder builder = new ProcessBuilder(program.toString());
    builder.command().addAll(List.of(arguments));
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> !PASSED_ON.matcher(name).matches());
    environment.put(
        "PATH", CommandFinder.folders().stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)));
    environment.put("HSMBRIDGE_HOME", home.folder().toString());
    builder.redirectInput(input).redirectOutput(output).redirectError(error);
    try {
      return started(builder);
    } catch (IOException e) {
      throw missing(e);
    }
  }

  /** Starts a process. Older JDKs wait for its end in a thread, which must not keep the application's classes. */
  private static Process started(ProcessBuilder builder) throws IOException {
    Thread thread = Thread.currentThread();
    ClassLoader loader = thread.getContextClassLoader();
    thread.setContextClassLoader(null);
    try {
      return builder.start();
    } finally {
      thread.setContextClassLoader(loader);
    }
  }

  private static IOException missing(IOException cause) {
    String chosen = Settings.COMMAND.get();
    return new IOException(
        chosen == null
            ? "there is no program hsmbridge on the PATH or beside this jar; set HSMBRIDGE_COMMAND to where it is"
            : "there is no program " + chosen + "; " + Settings.COMMAND + " names it",
        cause);
  }
}
