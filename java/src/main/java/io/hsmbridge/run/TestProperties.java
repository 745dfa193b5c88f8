package io.hsmbridge.run;

import io.hsmbridge.software.Software;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What Java must know of {@code hsmbridge.properties}, as {@link HsmCommand} has read it.
 *
 * @param options they name the file in the request for an HSM
 * @param loginVariables production's {@code HSM_USER} and {@code HSM_PASSWORD}, if it sets them
 * @param accepted the reason for each accepted finding
 * @param expected the same for expected refusals
 * @param failOn {@code may-fail}, {@code fails} or {@code never}
 * @param wantsFiles whether the application needs the machine's files
 */
public record TestProperties(
    List<String> options,
    Shape shape,
    Map<String, String> loginVariables,
    Map<String, String> accepted,
    Map<String, String> expected,
    String failOn,
    boolean wantsFiles) {

  static final TestProperties DEFAULTS =
      new TestProperties(List.of(), Shape.DEFAULT, Map.of(), Map.of(), Map.of(), "may-fail", false);

  private static volatile TestProperties ofFile;

  /**
   * Returns the settings of {@code hsmbridge.properties}, which must exist. The first call starts
   * {@code hsmbridge temporary}.
   */
  static TestProperties ofFile() {
    if (ofFile == null) {
      ofFile = ask();
    }
    return ofFile;
  }

  private static TestProperties ask() {
    // Starting the runtime needs a digest. If that makes the JDK create the provider of
    // java.security, it must happen now, and not in the middle of our request.
    Software.digest("SHA-256");
    try {
      Path file = PropertiesFile.path();
      return of(file, HsmCommand.readProperties(file));
    } catch (IOException e) {
      throw failure(e.getMessage());
    }
  }

  /** Returns the error of a file whose HSM cannot be had. */
  static IllegalStateException failure(String cause) {
    return new IllegalStateException(
        "Cannot create the HSM of "
            + PropertiesFile.NAME
            + ": "
            + PropertiesFile.withoutCopy(cause));
  }

  private static TestProperties of(Path file, Map<String, String> answer) {
    Shape shape =
        new Shape(
            Shape.DEFAULT.asAws(),
            answer.get("hsm_type"),
            answer.get("mode"),
            answer.get("hsms"),
            answer.get("twin").lines().map(Path::of).toList(),
            Switches.parse(answer.get("configure_jce")));

    return new TestProperties(
        List.of("--properties=" + file),
        shape,
        named("variable.", answer),
        named("accept.", answer),
        named("expect.", answer),
        answer.get("fail_on"),
        Boolean.parseBoolean(answer.get("wants_files")));
  }

  /** Returns the values of an answer whose keys have a prefix, by the rest of those keys. */
  static Map<String, String> named(String prefix, Map<String, String> answer) {
    Map<String, String> found = new HashMap<>();
    for (Map.Entry<String, String> each : answer.entrySet()) {
      if (each.getKey().startsWith(prefix)) {
        found.put(each.getKey().substring(prefix.length()), each.getValue());
      }
    }
    return Map.copyOf(found);
  }

  @Override
  public String toString() {
    return PropertiesFile.NAME;
  }
}
