package hsmbridge.probe;

import java.io.Console;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.login.LoginException;

/** AWS's jar, and its provider after the login. */
record Client(Api api, Provider provider) {

  private static final String USER = "HSM_USER";
  private static final String PASSWORD = "HSM_PASSWORD";

  /** AWS's provider gives version 5.18.0 as 5018000.0. */
  private static final Pattern VERSION = Pattern.compile("(\\d{1,3})(\\d{3})(\\d{3})(\\.0)?");

  /** Returns the jar that AWS's client has installed (user guide, "java-library-install_5"). */
  static Path installedJar() throws Stop, IOException {
    boolean isWindows = System.getProperty("os.name").startsWith("Windows");
    Path folder =
        Path.of(isWindows ? "C:\\Program Files\\Amazon\\CloudHSM\\java" : "/opt/cloudhsm/java");

    List<Path> jars = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (DirectoryStream<Path> found = Files.newDirectoryStream(folder, "cloudhsm-jce-*.jar")) {
        found.forEach(jars::add);
      }
    }
    if (jars.size() != 1) {
      throw new Stop(
          "%s has %s cloudhsm-jce-VERSION.jar. Name the one of your application with --jar FILE."
              .formatted(folder, jars.isEmpty() ? "no" : "more than one"));
    }
    return jars.get(0);
  }

  static URLClassLoader loaderOf(Path jar) throws IOException {
    return new URLClassLoader(
        new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
  }

  /** Asks for the login unless it is set. AWS's provider reads it from the system properties. */
  static void requireLogin() throws Stop {
    if (!setting(USER).isEmpty() && !setting(PASSWORD).isEmpty()) {
      return;
    }

    Console console = System.console();
    String user = setting(USER);
    if (console != null && user.isEmpty()) {
      user = Objects.toString(console.readLine("Crypto user: "), "").strip();
    }
    char[] password = null;
    if (console != null && !user.isEmpty()) {
      password = console.readPassword("Password of %s: ", user);
    }
    if (password == null || password.length == 0) {
      throw new Stop(
          "Nothing was run. Set HSM_USER and HSM_PASSWORD to the login of a crypto user, or type"
              + " it at a terminal.");
    }

    System.setProperty(USER, user);
    System.setProperty(PASSWORD, new String(password));
  }

  /** Creates the provider, which tries the password once, and registers it last. */
  static Client connect(Path jar) throws Stop, IOException {
    Api api = new Api(loaderOf(jar));
    try {
      Provider provider = (Provider) api.create("provider.CloudHsmProvider");
      Security.addProvider(provider);
      return new Client(api, provider);
    } catch (LoginException e) {
      throw new Stop(
          "The login was refused, and nothing was run: "
              + Texts.of(e)
              + "\nCheck the user and the password before you try again: five wrong passwords lock"
              + " a crypto user.");
    } catch (Exception | LinkageError e) {
      throw new Stop(
          "The provider does not start, and nothing was run: "
              + Texts.of(e)
              + "\nRun the probe where your application runs, as the same user of the system, and with"
              + " its options for AWS's client, such as -Djava.library.path.");
    }
  }

  /** Returns a text without the password, in case a provider's message has it. */
  static String withoutPassword(String text) {
    String password = setting(PASSWORD);
    if (password.isEmpty()) {
      return text;
    }
    return text.replaceAll("(?<!\\w)" + Pattern.quote(password) + "(?!\\w)", "SECRET");
  }

  String version() {
    Matcher parts = VERSION.matcher(provider.getVersionStr());
    if (!parts.matches()) {
      return provider.getVersionStr().matches("[\\w.+-]{1,32}")
          ? provider.getVersionStr()
          : "unknown";
    }
    return Integer.parseInt(parts.group(1))
        + "."
        + Integer.parseInt(parts.group(2))
        + "."
        + Integer.parseInt(parts.group(3));
  }

  /** Returns whether the jar is hsmbridge's, whatever its name. All releases say so here. */
  boolean isEmulated() {
    return String.valueOf(provider.getInfo()).startsWith("hsmbridge");
  }

  private static String setting(String name) {
    return System.getProperty(name, Objects.toString(System.getenv(name), ""));
  }
}
