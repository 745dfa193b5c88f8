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

  /** Creates an HSM that nobody judges, with options of {@code hsmbridge temporary}. */
  static Map<String, String> temporary(String... options) throws IOException {
    return create(List.of(options), Switches.NONE);
  }

  /** Creates an HSM with the users and the declarations of the file. Each check includes it. */
  static Map<String, String> judged(Shape shape, TestProperties file) throws IOException {
    List<String> options = new ArrayList<>(shape.options());
    file.users().forEach((name, password) -> options.add("--user=" + name + "=" + password));
    Map<String, String> answer = create(options, shape.switches());

    HsmControl control = LocalHsm.controlOf(answer);
    try {
      control.watch();
      control.accept(file.accepted());
      control.expect(file.expected());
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
