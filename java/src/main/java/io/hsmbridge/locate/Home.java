package io.hsmbridge.locate;

import io.hsmbridge.socket.LocalEndpoint;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The folder of the user's HSM, the same as for the command {@code hsmbridge}. */
record Home(Path folder) {

  /** Returns the home that the user chose, or the one in the platform's folder for user data. */
  static Home find() throws IOException {
    if (Variables.HOME.get() != null) {
      return new Home(Variables.HOME.path());
    }

    return new Home(absolute("The home folder", dataFolder() + "/" + Rules.get("home.name")));
  }

  private static String dataFolder() {
    if (SystemText.isWindows()) {
      return SystemText.folderIn(
          "LOCALAPPDATA", userFolder() + "/" + Rules.get("home.data_on_windows"));
    }
    String below = Rules.get(SystemText.isMac() ? "home.data_on_mac" : "home.data");
    return SystemText.folderIn("XDG_DATA_HOME", userFolder() + "/" + below);
  }

  /**
   * Returns the folder of the variable that Python reads; Java's user.home comes from the system.
   */
  static String userFolder() {
    String variable = SystemText.isWindows() ? "USERPROFILE" : "HOME";
    return SystemText.folderIn(variable, System.getProperty("user.home"));
  }

  /**
   * Makes a path absolute; refuses it, under a name, if this JVM cannot pass its characters to the
   * system.
   */
  static Path absolute(String name, String path) throws IOException {
    if (SystemText.isLossy(path)) {
      throw new IOException(SystemText.remedy(name));
    }
    if (!SystemText.isAbsolute(path) && SystemText.isLossy(System.getProperty("user.dir"))) {
      throw new IOException(SystemText.remedy("The current folder"));
    }
    try {
      return Path.of(path).toAbsolutePath();
    } catch (InvalidPathException e) {
      throw new IOException(SystemText.invalidPath(name, e), e);
    }
  }

  /** Returns the path of the rule {@code file.NAME} in this home. */
  Path file(String name) {
    return folder.resolve(Rules.get("file." + name));
  }

  /** Returns the address of this home's daemon. */
  LocalEndpoint endpoint() {
    return new LocalEndpoint(file("socket"), file("port"));
  }

  /** Returns whether the folder has no HSM yet, as far as this user can see. */
  boolean isEmpty() {
    return Files.notExists(file("database"));
  }

  /** Returns the homes of the clusters in this one, by identifier. */
  Map<String, Home> clusters() throws IOException {
    try (Stream<Path> folders = Files.list(file("clusters"))) {
      return folders
          .map(Home::new)
          .filter(home -> !home.isEmpty())
          .collect(Collectors.toMap(home -> home.folder.getFileName().toString(), home -> home));
    } catch (NoSuchFileException e) {
      return Map.of();
    }
  }

  /** Returns the advice for a home whose daemon does not answer. */
  String remedy(Locator.EmptyHomeRemedy ifEmpty) {
    Path address = endpoint().file();
    if (Files.exists(address) && !Files.isWritable(address)) {
      return "Choose a home of your own with HSMBRIDGE_HOME, or have the owner of "
          + folder
          + " run `hsmbridge serve --listen 127.0.0.1:2223` and give you a client certificate.";
    }

    if (!isEmpty()) {
      return "Run " + command("serve") + ": no daemon serves the HSM in " + folder + ".";
    }
    if (Files.isDirectory(file("clusters"))) {
      return "Run "
          + command("configure --cluster-id CLUSTER")
          + ": the HSMs in "
          + folder
          + " belong to clusters.";
    }
    return ifEmpty.of(folder).orElseGet(this::remedyOfInit);
  }

  private String remedyOfInit() {
    return "Run "
        + command("init")
        + ": there is no HSM in "
        + folder
        + " yet. "
        + Rules.error("no_login");
  }

  private String command(String verb) {
    return "`"
        + CommandFinder.displayName(this)
        + " "
        + verb
        + (Variables.HOME.get() == null ? "" : " --home " + Quoting.forShell(folder))
        + "`";
  }
}
