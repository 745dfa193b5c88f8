package io.hsmbridge.run;

import java.util.HashMap;
import java.util.Map;

/** The system properties that name an HSM's keystore file, CA and library. */
public final class MachineFiles {

  /** Begins their keys in the answer that describes an HSM. */
  private static final String PREFIX = "hsmbridge.";

  private MachineFiles() {}

  /**
   * Creates the HSM of the run if {@code hsmbridge.properties} asks for the machine's files, so
   * that they exist before any framework reads its configuration.
   *
   * @throws IllegalStateException as {@link OpenHsms#ofRun}
   */
  public static void provideIfWanted() {
    if (!PropertiesFile.canWait()
        && !TestLocator.isBypassed()
        && TestProperties.ofFile().wantsFiles()) {
      OpenHsms.ofRun();
    }
  }

  /** Sets those in the answer that describes an HSM, and returns their earlier values. */
  static Map<String, String> set(Map<String, String> answer) {
    Map<String, String> earlier = new HashMap<>();
    for (Map.Entry<String, String> each : answer.entrySet()) {
      if (each.getKey().startsWith(PREFIX)) {
        earlier.put(each.getKey(), JvmState.setProperty(each.getKey(), each.getValue()));
      }
    }
    return earlier;
  }
}
