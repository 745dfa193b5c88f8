package io.hsmbridge.locate;

import io.hsmbridge.socket.Owner;
import io.hsmbridge.text.SystemText;
import io.hsmbridge.text.Text;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;

/** The command {@code hsmbridge} of this computer, which an IDE or a service may not have on its {@code PATH}. */
final class CommandFinder {

  private static final String NAME = "hsmbridge";

  /** Where an environment, a checkout or a project has the command. */
  private static final List<String> PLACES = List.of("bin", ".venv/bin", "venv/bin");

  private CommandFinder() {}

  /**
   * Finds the command: where the user says, on the {@code PATH}, in the installation that has this jar, or in the one
   * that made the home. Returns null if it is in none of these places.
   */
  static Path find(Home home) {
    String chosen = Settings.COMMAND.get();
    try {
      if (chosen != null) {
        return chosen.contains(File.separator) ? Settings.COMMAND.path() : onPath(chosen);
      }
      Path found = onPath(NAME);
      found = found == null ? nearJar() : found;
      return found == null ? ofHome(home) : found;
    } catch (IOException | URISyntaxException | UnsupportedOperationException e) {
      // Nothing is run from a place that cannot be checked.
      return null;
    }
  }

  /** Returns what the user types in a terminal. */
  static String typed(Home home) {
    Path found = onPath(NAME) == null ? find(home) : null;
    return found == null || !isProgram(found) ? NAME : found.toString();
  }

  /** Returns the absolute folders of the {@code PATH}; others depend on where this program was started. */
  static List<Path> folders() {
    List<Path> folders = new ArrayList<>();
    for (String entry : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)) {
      if (entry.startsWith(File.separator) && !SystemText.isLossy(entry)) {
        folders.add(Path.of(entry));
      }
    }
    return folders;
  }

  private static Path onPath(String name) {
    return folders().stream()
        .map(folder -> folder.resolve(name))
        .filter(CommandFinder::isProgram)
        .findFirst()
        .orElse(null);
  }

  private static boolean isProgram(Path file) {
    return Files.isRegularFile(file) && Files.isExecutable(file);
  }

  private static Path nearJar() throws IOException, URISyntaxException {
    CodeSource source = CommandFinder.class.getProtectionDomain().getCodeSource();
    URL location = source == null ? null : source.getLocation();
    if (location == null || !location.getProtocol().equals("file")) {
      return null;
    }
    Path jar = Path.of(location.toURI());
    // The owner of the jar decides anyway what this JVM runs.
    UserPrincipal owner = Files.getOwner(jar);
    for (Path folder = jar.getParent(); folder != null; folder = folder.getParent()) {
      for (String place : PLACES) {
        Path program = folder.resolve(place).resolve(NAME);
        if (isProgram(program) && isOnlyOf(owner, folder, program)) {
          return program;
        }
      }
    }
    return null;
  }

  /** Tells whether only this user, root or a given owner can change a file and its folders up to another one. */
  private static boolean isOnlyOf(UserPrincipal owner, Path folder, Path file) throws IOException {
    for (Path path = file; path != null && !path.equals(folder); path = path.getParent()) {
      PosixFileAttributes found = Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      boolean others =
          !found.isSymbolicLink() && found.permissions().contains(PosixFilePermission.OTHERS_WRITE);
      if (others || !found.owner().equals(owner) && !Owner.isTrusted(found.owner())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Reads the path that {@code hsmbridge init} wrote, unless other users could have changed the note or the program.
   */
  private static Path ofHome(Home home) throws IOException {
    Path note = home.command();
    if (!Files.isRegularFile(note) || !isOnlyOf(null, home.folder().getParent(), note)) {
      return null;
    }
    String named = Text.decoded(Files.readAllBytes(note));
    Path program = Home.absolute("The path in " + note, named);
    return named.startsWith("/") && isProgram(program) && isOnlyOf(null, program.getParent().getParent(), program)
        ? program
        : null;
  }
}
