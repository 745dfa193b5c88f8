package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.Spellings;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.StringReader;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Finds {@code hsmbridge.properties} on the class path. {@code bridge/properties} reads it; Java
 * looks only at the names of its keys, to start no process for tests that need none.
 */
public final class PropertiesFile {

  public static final String NAME = "hsmbridge.properties";

  /** The cause and the remedy for tests without the file. They cannot know whether it exists. */
  public static final String MISSING =
      "hsmbridge.properties is not on the class path of these tests. If another suite or module has"
          + " that file, move it to a module or to test fixtures that all tests depend on. Otherwise"
          + " create it among their resources, as in src/test/resources; it may be empty.";

  private static final String NOTHING_BESIDE =
      " Files beside this one are found only in a folder or a plain jar.";

  /** A class loader that cannot see the file gets it from one that can. */
  private static final AtomicReference<URL> FOUND = JvmWide.value("file", AtomicReference::new);

  private static final AtomicReference<Path> COPY = JvmWide.value("copy", AtomicReference::new);
  private static final ClassLoader OWN_LOADER = PropertiesFile.class.getClassLoader();

  private static volatile Set<String> keys;

  static {
    lookIn(OWN_LOADER);
    lookIn(ClassLoader.getSystemClassLoader());
  }

  private PropertiesFile() {}

  private static void lookIn(ClassLoader loader) {
    if (loader != null && FOUND.get() == null) {
      FOUND.compareAndSet(null, loader.getResource(NAME));
    }
  }

  /** Returns whether this JVM has the file. The other methods need it, but {@link #resolve}. */
  static boolean exists() {
    ClassLoader ofThread = Thread.currentThread().getContextClassLoader();
    if (ofThread != OWN_LOADER) {
      lookIn(ofThread);
    }
    return FOUND.get() != null;
  }

  /** Puts the file's URL in the place of its private copy, in an error of the reader. */
  static String withoutCopy(String error) {
    Path copy = COPY.get();
    if (copy == null || !error.contains(copy.toString())) {
      return error;
    }
    return error.replace(copy.toString(), FOUND.get().toString()) + NOTHING_BESIDE;
  }

  /**
   * Returns the path for {@code hsmbridge temporary}. If the file has none, as in a jar inside a
   * jar, it is the path of a private copy.
   */
  static synchronized Path path() throws IOException {
    Optional<Path> own = Resources.pathOf(FOUND.get());
    if (own.isEmpty() && COPY.get() == null) {
      Path folder = Files.createTempDirectory(temporaryFolder(), "hsmbridge");
      folder.toFile().deleteOnExit();
      Path copy = Files.write(folder.resolve(NAME), Resources.content(FOUND.get()));
      copy.toFile().deleteOnExit();
      COPY.set(copy.toAbsolutePath());
    }
    return own.orElseGet(COPY::get);
  }

  private static Path temporaryFolder() {
    Path usual = Path.of(System.getProperty("java.io.tmpdir"));
    return Files.isWritable(usual) ? usual : Path.of(System.getenv().getOrDefault("TMPDIR", "."));
  }

  /** Finds the path of an annotation in the working directory, or else among the resources. */
  public static Path resolve(String name) {
    Path path = Path.of(name);
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    if (Files.exists(path) || loader == null) {
      return path;
    }
    return Resources.find(loader, name).orElse(path);
  }

  /** Returns whether a line may have a key, such as {@code mode}. */
  static boolean has(String key) {
    return keys().contains(Spellings.plain(key));
  }

  /** Returns whether all keys can wait for a test that needs an HSM. A misspelt one cannot. */
  static boolean canWait() {
    Set<String> others = new HashSet<>(keys());
    for (String key : Rules.list("properties.late")) {
      others.remove(Spellings.plain(key));
    }
    return others.isEmpty();
  }

  private static Set<String> keys() {
    try {
      if (keys == null) {
        keys = keysIn(Resources.content(FOUND.get()));
      }
      return keys;
    } catch (IOException e) {
      throw new IllegalStateException(FOUND.get() + " cannot be read: " + Quoting.reason(e) + ".");
    }
  }

  /** Returns the keys in their plain spelling, each up to its first dot. */
  static Set<String> keysIn(byte[] content) throws IOException {
    // A Windows path may look like a wrong escape, and copied lines have no-break spaces.
    String text = Text.decodeProperties(content).replace("\\u", "/u").replace('\u00a0', ' ');
    Properties lines = new Properties();
    lines.load(new StringReader(text));

    Set<String> found = new HashSet<>();
    for (String key : lines.stringPropertyNames()) {
      found.add(Spellings.plain(key.split("\\.", 2)[0]));
    }
    return found;
  }
}
