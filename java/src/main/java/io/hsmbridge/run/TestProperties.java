package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The file {@code hsmbridge.properties} on the class path, which describes production for all tests
 * of a run. docs/testing.md has its keys.
 *
 * @param place where it is, for messages
 * @param users the test password of each crypto user; the first one is the default user
 * @param environmentLogin the user whom production's {@code HSM_USER} names
 * @param accepted the reason for each accepted finding
 * @param expected the same for expected refusals
 * @param failOn {@code may-fail}, {@code fails} or {@code never}
 */
public record TestProperties(
    String place,
    Shape shape,
    Map<String, String> users,
    Optional<String> environmentLogin,
    Map<String, String> accepted,
    Map<String, String> expected,
    String failOn) {

  public static final String NAME = "hsmbridge.properties";

  static final String DEFAULT_LEVEL = "may-fail";
  static final TestProperties DEFAULTS =
      new TestProperties(
          "", Shape.DEFAULT, Map.of(), Optional.empty(), Map.of(), Map.of(), DEFAULT_LEVEL);

  /** A class loader that cannot see the file gets it from one that can. */
  private static final AtomicReference<URL> FOUND = JvmWide.value("file", AtomicReference::new);

  private static final ClassLoader OWN_LOADER = TestProperties.class.getClassLoader();

  private static volatile TestProperties parsed;

  static {
    lookIn(OWN_LOADER);
    lookIn(ClassLoader.getSystemClassLoader());
  }

  private static void lookIn(ClassLoader loader) {
    if (loader != null && FOUND.get() == null) {
      FOUND.compareAndSet(null, loader.getResource(NAME));
    }
  }

  /** Returns whether this JVM has the file. */
  static boolean exists() {
    ClassLoader ofThread = Thread.currentThread().getContextClassLoader();
    if (ofThread != OWN_LOADER) {
      lookIn(ofThread);
    }
    return FOUND.get() != null;
  }

  /** Returns the file, which must exist. */
  static TestProperties ofFile() {
    if (parsed == null) {
      parsed = read(FOUND.get());
    }
    return parsed;
  }

  private static TestProperties read(URL file) {
    String place = NAME + " (" + file + ")";
    try (InputStream stream = file.openStream()) {
      return new TestPropertiesParser(Text.read(stream)).parse(place);
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalStateException(place + " cannot be used: " + Quoting.reason(e) + ".");
    }
  }

  @Override
  public String toString() {
    return place;
  }
}
