package io.hsmbridge.locate;

import io.hsmbridge.socket.UnixEndpoint;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/** The folder of the user's HSM, the same as for the command {@code hsmbridge}. */
record Home(Path folder) {

  /** Returns the home that the user chose, or the platform's folder for user data. */
  static Home find() throws IOException {
    Path chosen = Settings.HOME.path();
    return new Home(chosen != null ? chosen : absolute("The home folder", userData() + "/hsmbridge"));
  }

  /** Does as {@code platformdirs.user_data_path} in Python. */
  private static String userData() {
    String data = System.getenv().getOrDefault("XDG_DATA_HOME", "");
    if (data.startsWith("/")) {
      return data;
    }
    return ofUser() + (SystemText.isMac() ? "/Library/Application Support" : "/.local/share");
  }

  /** Returns the user's home folder as Python does: $HOME, where Java's user.home is that of the password database. */
  static String ofUser() {
    String home = System.getenv().getOrDefault("HOME", "");
    return home.startsWith("/") ? home : System.getProperty("user.home");
  }

  /** Makes a path absolute; refuses it, as {@code what}, if this JVM cannot hand its characters to the system. */
  static Path absolute(String what, String path) throws IOException {
    if (SystemText.isLossy(path)) {
      throw new IOException(SystemText.remedy(what));
    }
    if (!path.startsWith("/") && SystemText.isLossy(System.getProperty("user.dir"))) {
      throw new IOException(SystemText.remedy("The current folder"));
    }
    try {
      return Path.of(path).toAbsolutePath();
    } catch (InvalidPathException e) {
      throw new IOException(SystemText.noPath(what, e), e);
    }
  }

  Path socket() {
    return folder.resolve("engine.sock");
  }

  Path configFile() {
    return folder.resolve("cloudhsm-jce.cfg");
  }

  Path logFile() {
    return folder.resolve("cloudhsm-jce.log");
  }

  /** The file with the path of the program that made the home. */
  Path command() {
    return folder.resolve("command");
  }

  /** Tells whether the folder has no HSM yet, as far as this user can see. */
  boolean isEmpty() {
    return Files.notExists(folder.resolve("hsm.db"));
  }

  /** The certificate of the CA that {@code hsmbridge certs} makes. */
  Path ca() {
    return folder.resolve("certs").resolve("ca.crt");
  }

  /** Says what to do if no daemon answers at the socket. */
  String remedy() {
    if (SystemText.isWindows()) {
      return "Start hsmbridge's container, and set HSMBRIDGE_ENDPOINT and HSMBRIDGE_TLS_CA_DATA as `hsmbridge aws"
          + " login` prints them there.";
    }
    if (new UnixEndpoint(socket()).refusal() != null) {
      return "Move the home to a folder with a shorter path, and name that in HSMBRIDGE_HOME.";
    }
    if (Files.exists(socket()) && !Files.isWritable(socket())) {
      return "Choose a home of your own with HSMBRIDGE_HOME, or have the owner of " + folder
          + " run `hsmbridge serve --listen 127.0.0.1:2223` and give you a client certificate.";
    }
    if (!isEmpty()) {
      return "Run " + command("serve") + ": nobody serves the HSM in " + folder + ".";
    }
    return Files.isDirectory(folder.resolve("clusters"))
        ? "Run " + command("configure --cluster-id CLUSTER") + ": the HSMs in " + folder + " belong to clusters."
        : "Run " + command("init") + ": there is no HSM in " + folder + " yet.";
  }

  /** Returns a command line of {@code hsmbridge} for this home, for messages. */
  private String command(String verb) {
    return "`" + Quoting.forShell(CommandFinder.typed(this)) + " " + verb
        + (Settings.HOME.get() == null ? "" : " --home " + Quoting.forShell(folder)) + "`";
  }
}
