package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import io.hsmbridge.runtime.PackedRuntime;
import io.hsmbridge.runtime.UnfitRuntimeException;
import io.hsmbridge.text.AccessLists;
import io.hsmbridge.text.Owners;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import io.hsmbridge.text.Text;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.security.CodeSource;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Finds the command {@code hsmbridge}, which an IDE or a service may not have on its {@code PATH}.
 */
final class CommandFinder {

  private static final String NAME = "hsmbridge";

  private CommandFinder() {}

  /**
   * Tries the user's setting, the runtime on the class path, and then the installed commands; else
   * null.
   *
   * @throws IOException if the runtime cannot be unpacked, or does not fit and nothing is installed
   */
  static Path find(Home home) throws IOException {
    String chosen = Variables.COMMAND.get();
    if (chosen != null) {
      return findChosen(chosen);
    }

    PackedRuntime runtime;
    try {
      runtime = PackedRuntime.find();
    } catch (UnfitRuntimeException unfit) {
      Path installed = findInstalled(home);
      if (installed == null) {
        throw unfit;
      }
      Log.LOGGER.warning("Using " + installed + ", because " + unfit.getMessage() + ".");
      return installed;
    }

    return runtime == null
        ? findInstalled(home)
        : runtime.command(Variables.CACHE.path(), Home.userFolder());
  }

  /** Returns the command for a message; null if there is none that can be used. */
  static Path findOrNull(Home home) {
    try {
      return find(home);
    } catch (IOException e) {
      return null; // whoever starts the command reports this
    }
  }

  /** Returns the command as the user must type it. */
  static String displayName(Home home) {
    Path found = findOnPath(NAME) == null ? findOrNull(home) : null;
    return found == null || !isProgram(found) ? NAME : CommandLine.forShell(found);
  }

  private static Path findChosen(String chosen) {
    try {
      boolean isPath = chosen.contains("/") || chosen.contains(File.separator);
      return isPath ? Variables.COMMAND.path() : findOnPath(chosen);
    } catch (IOException | InvalidPathException e) {
      return null; // this JVM cannot name the file
    }
  }

  /** Tries the PATH, this jar's installation, and the one that created the home; else null. */
  private static Path findInstalled(Home home) {
    try {
      Path found = findOnPath(NAME);
      found = found == null ? findNearJar() : found;
      return found == null ? recordedIn(home) : found;
    } catch (IOException | URISyntaxException | UnsupportedOperationException e) {
      return null; // never run a program from a place that cannot be checked
    }
  }

  /**
   * Returns the absolute folders of the {@code PATH}; others depend on where this program was
   * started.
   */
  static List<Path> pathFolders() {
    // Only this method of System ignores case on Windows, where the name is "Path".
    String path = Objects.requireNonNullElse(System.getenv("PATH"), "");
    return Stream.of(path.split(File.pathSeparator)).flatMap(CommandFinder::folderOf).toList();
  }

  private static Stream<Path> folderOf(String entry) {
    // Windows allows quotes around an entry.
    String folder = SystemText.isWindows() ? entry.replace("\"", "") : entry;
    try {
      boolean isUsable = SystemText.isAbsolute(folder) && !SystemText.isLossy(folder);
      return isUsable ? Stream.of(Path.of(folder)) : Stream.empty();
    } catch (InvalidPathException e) {
      return Stream.empty();
    }
  }

  /** Returns the name of a program's file. */
  private static String fileName(String program) {
    return SystemText.isWindows() && !program.contains(".") ? program + ".exe" : program;
  }

  private static Path findOnPath(String name) {
    return pathFolders().stream()
        .map(folder -> folder.resolve(fileName(name)))
        .filter(CommandFinder::isProgram)
        .findFirst()
        .orElse(null);
  }

  static boolean isProgram(Path file) {
    return Files.isRegularFile(file) && Files.isExecutable(file);
  }

  private static Path findNearJar() throws IOException, URISyntaxException {
    CodeSource source = CommandFinder.class.getProtectionDomain().getCodeSource();
    URL location = source == null ? null : source.getLocation();
    if (location == null || !location.getProtocol().equals("file")) {
      return null;
    }

    Path jar = Path.of(location.toURI());
    // The owner of the jar decides anyway what this JVM runs.
    UserPrincipal owner = Files.getOwner(jar);
    String places =
        SystemText.isWindows() ? "daemon.command_folders_on_windows" : "daemon.command_folders";
    for (Path folder = jar.getParent(); folder != null; folder = folder.getParent()) {
      for (String place : Rules.list(places)) {
        Path program = folder.resolve(place).resolve(fileName(NAME));
        if (isProgram(program) && isProtected(owner, folder, program)) {
          return program;
        }
      }
    }
    return null;
  }

  /**
   * Returns whether only this user, an administrator or the owner can change a file and its parents
   * below a folder.
   */
  private static boolean isProtected(UserPrincipal owner, Path folder, Path file)
      throws IOException {
    for (Path path = file; path != null && !path.equals(folder); path = path.getParent()) {
      UserPrincipal found = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS);
      if (isWritableByOthers(path) || !found.equals(owner) && !Owners.isTrusted(found)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isWritableByOthers(Path path) throws IOException {
    if (!AccessLists.hasModes(path)) {
      return !AccessLists.otherWriters(path).isEmpty();
    }
    return !Files.isSymbolicLink(path)
        && Files.getPosixFilePermissions(path).contains(PosixFilePermission.OTHERS_WRITE);
  }

  /**
   * Reads the path that {@code hsmbridge init} wrote, unless other users could have changed it or
   * the program.
   */
  private static Path recordedIn(Home home) throws IOException {
    Path record = home.file("command");
    if (!Files.isRegularFile(record) || !isProtected(null, home.folder().getParent(), record)) {
      return null;
    }
    String path = Text.decode(Files.readAllBytes(record));
    Path program = Home.absolute("The path in " + record, path);
    boolean isUsable = SystemText.isAbsolute(path) && isProgram(program);
    return isUsable && isProtected(null, program.getParent().getParent(), program) ? program : null;
  }

  static IOException notFound(IOException cause) {
    String chosen = Variables.COMMAND.get();
    return new IOException(
        chosen == null
            ? "there is no program hsmbridge on the PATH, and none beside this jar that is safe from other users"
                + "; set HSMBRIDGE_COMMAND to where it is, or add the dependency io.hsmbridge:hsmbridge-runtime"
            : "there is no program " + chosen + "; " + Variables.COMMAND + " names it",
        cause);
  }
}
