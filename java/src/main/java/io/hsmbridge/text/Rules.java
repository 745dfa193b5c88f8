package io.hsmbridge.text;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.security.PrivilegedActionException;
import java.security.PrivilegedExceptionAction;
import java.util.List;
import java.util.Properties;
import java.util.zip.ZipFile;

/** The table {@code bridge/locate/rules.properties}, which the build packs into the jar. */
public final class Rules {

  private static final String PATH = "io/hsmbridge/locate/rules.properties";
  private static final Properties TABLE = new Properties();

  static {
    try (InputStream in = Rules.class.getResourceAsStream("/" + PATH)) {
      if (in != null) {
        TABLE.load(in);
      } else {
        loadFromJar();
      }
    } catch (IOException | PrivilegedActionException | RuntimeException e) {
      throw new IllegalStateException(
          "Cannot read the resource " + PATH + " of hsmbridge's jar.", e);
    }
  }

  private Rules() {}

  /**
   * Resources are not found below a folder whose name ends with "!", or if a security manager
   * restricts the caller.
   */
  @SuppressWarnings("removal")
  private static void loadFromJar() throws PrivilegedActionException {
    java.security.AccessController.doPrivileged(
        (PrivilegedExceptionAction<Void>)
            () -> {
              File file =
                  new File(Rules.class.getProtectionDomain().getCodeSource().getLocation().toURI());
              try (ZipFile jar = new ZipFile(file)) {
                TABLE.load(jar.getInputStream(jar.getEntry(PATH)));
              }
              return null;
            });
  }

  /** Returns the value of a rule. */
  public static String get(String name) {
    return TABLE.getProperty(name);
  }

  /** Returns the items of a rule that is a list. */
  public static List<String> list(String name) {
    return List.of(get(name).split(", "));
  }

  /** Returns the items after the type of a configuration key: its members, or its values. */
  public static List<String> items(String key) {
    List<String> rule = list("key." + key);
    return rule.subList(1, rule.size());
  }

  /** Returns the rule {@code error.NAME} as a sentence. */
  public static String error(String name, Object... values) {
    return get("error." + name).formatted(values) + ".";
  }
}
