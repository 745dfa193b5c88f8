package io.hsmbridge.locate;

import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts the command {@code hsmbridge} of this computer. */
public final class CommandLauncher {

  /** A variable has a limited length, and a program's own code comes first. */
  private static final int MAX_CODE_PATHS = 100;

  private static final String HOME = "HSMBRIDGE_HOME";
  private static final Pattern DOWNLOADED = Pattern.compile("[/\\\\]\\.(m2|gradle)[/\\\\]");

  /** They open the key files of a twin. The command hides its variables from other programs. */
  private static final List<String> KEY_FILE_PASSWORDS =
      List.of("HSMBRIDGE_SOURCE_PASSWORD", "HSMBRIDGE_KEY_PASSWORD");

  private static final String APPLOCKER_REMEDY =
      "AppLocker or another policy forbids programs in that folder. Ask your administrator for a"
          + " folder of your own in which programs and DLLs may run, and name it in HSMBRIDGE_CACHE"
          + " or -Dhsmbridge.cache. Or use hsmbridge-testcontainers";

  private CommandLauncher() {}

  /** Starts a command for tests, with pipes for all three streams. It must end with this JVM. */
  public static Process startWithPipes(String... arguments) throws IOException {
    ProcessBuilder builder = builder(Home.find(), arguments);
    builder.environment().put("HSMBRIDGE_CLASS_PATH", ownCode());
    for (String name : KEY_FILE_PASSWORDS) {
      if (System.getenv(name) != null) {
        builder.environment().put(name, System.getenv(name));
      }
    }

    File temporary = new File(System.getProperty("java.io.tmpdir", ""));
    if (temporary.isDirectory() && temporary.canWrite() && !isUsual(temporary)) {
      builder.environment().put("TMPDIR", temporary.getAbsolutePath());
    }
    return start(builder);
  }

  /** Returns the path of the command that {@link #startWithPipes} has started, for a message. */
  public static String displayPath() throws IOException {
    return Quoting.printable(String.valueOf(CommandFinder.find(Home.find())));
  }

  /** Returns whether nobody has chosen this temporary folder; the variable TMPDIR then decides. */
  private static boolean isUsual(File temporary) {
    if (SystemText.isWindows()) {
      return temporary.equals(new File(String.valueOf(System.getenv("TMP"))));
    }
    return temporary.getPath().matches("/tmp|/var/folders/[^/]+/[^/]+/T");
  }

  /**
   * Returns the program's folders, jars and source file, so that the file of a run notices their
   * changes. The libraries that Maven and Gradle download never change.
   */
  private static String ownCode() {
    return Stream.of("jdk.launcher.sourcefile", "jdk.module.path", "java.class.path")
        .flatMap(name -> Stream.of(System.getProperty(name, "").split(File.pathSeparator)))
        .filter(path -> !path.isEmpty() && !DOWNLOADED.matcher(path).find())
        .limit(MAX_CODE_PATHS)
        .collect(Collectors.joining(File.pathSeparator));
  }

  static Process start(
      Home home, Redirect input, Redirect output, Redirect error, String... arguments)
      throws IOException {
    return start(
        builder(home, arguments).redirectInput(input).redirectOutput(output).redirectError(error));
  }

  private static ProcessBuilder builder(Home home, String... arguments) throws IOException {
    Path program = CommandFinder.find(home);
    if (program == null) {
      throw CommandFinder.notFound(null);
    }

    ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(CommandLine.of(program)));
    builder.command().addAll(List.of(arguments));
    setVariables(builder.environment(), home);
    return builder;
  }

  private static Process start(ProcessBuilder builder) throws IOException {
    // Older JDKs wait for the process in a new thread, which must not keep the application's class
    // loader alive.
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(null);
    try {
      return builder.start();
    } catch (IOException e) {
      throw startFailure(Path.of(builder.command().get(0)), e);
    } finally {
      Thread.currentThread().setContextClassLoader(loader);
    }
  }

  static IOException startFailure(Path program, IOException cause) {
    String message = program + " cannot be started: " + cause.getMessage();
    if (RefusalTexts.isBlockedByPolicy(cause)) {
      return new IOException(message + ". " + APPLOCKER_REMEDY, cause);
    }
    return CommandFinder.isProgram(program)
        ? new IOException(message, cause)
        : CommandFinder.notFound(cause);
  }

  private static void setVariables(Map<String, String> environment, Home home) {
    environment.keySet().removeIf(name -> !isPassedOn(name));
    environment.put(
        "PATH",
        CommandFinder.pathFolders().stream()
            .map(Path::toString)
            .collect(Collectors.joining(File.pathSeparator)));
    environment.put(HOME, home.folder().toString());

    if (SystemText.isWindows()) {
      // Otherwise an installed command writes its errors in the system's code page.
      environment.put("PYTHONUTF8", "1");
    }
  }

  /** The command may outlive the program, and other programs can read its variables. */
  private static boolean isPassedOn(String given) {
    List<String> beginnings = new ArrayList<>(Rules.list("daemon.variables"));
    String name = given;
    if (SystemText.isWindows()) {
      beginnings.addAll(Rules.list("daemon.variables_on_windows"));
      name = given.toUpperCase(Locale.ROOT);
    }
    return !name.contains("PASSWORD")
        && !name.equals(HOME)
        && beginnings.stream().anyMatch((name + "=")::startsWith);
  }
}
