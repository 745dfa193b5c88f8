package io.hsmbridge.run;

import io.hsmbridge.locate.Locator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Has {@link HsmCommand} create an HSM. Each method returns the answer that describes it. */
final class HsmCreation {

  private HsmCreation() {}

  /** Creates an HSM that its test closes, with options of {@code hsmbridge temporary}. */
  static Map<String, String> temporary(String... options) throws IOException {
    return create(List.of(options), Switches.NONE);
  }

  /**
   * Creates the HSM of {@code hsmbridge.properties}. Only this one gets the paths that the file
   * chooses.
   */
  static Map<String, String> ofRun(TestProperties file) throws IOException {
    return judged(Shape.DEFAULT.options(), file.shape().switches(), file, true);
  }

  /**
   * Creates an HSM with the users, keys and declarations of {@code hsmbridge.properties}, in
   * another shape.
   */
  static Map<String, String> annotated(Shape shape, TestProperties file) throws IOException {
    return judged(shape.options(), shape.switches(), file, false);
  }

  /** Creates an HSM that each check includes. */
  private static Map<String, String> judged(
      List<String> overrides, Switches switches, TestProperties file, boolean isOfRun)
      throws IOException {
    List<String> options = new ArrayList<>(overrides);
    options.addAll(file.options());
    Map<String, String> answer = create(options, switches);

    HsmControl control = LocalHsm.controlOf(answer);
    try {
      control.watch();
      if (file.wantsFiles()) {
        answer.putAll(control.files(isOfRun));
      }
    } catch (IllegalStateException e) {
      control.remove();
      throw e;
    }
    return answer;
  }

  private static Map<String, String> create(List<String> options, Switches switches)
      throws IOException {
    Map<String, String> answer = HsmCommand.create(options);
    Path home = Path.of(answer.get("home"));
    Files.writeString(Locator.configurationIn(home), switches.asConfiguration());
    return answer;
  }
}
