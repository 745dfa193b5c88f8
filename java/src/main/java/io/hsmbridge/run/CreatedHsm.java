package io.hsmbridge.run;

import io.hsmbridge.context.Shape;
import io.hsmbridge.context.Switches;
import io.hsmbridge.context.TestProperties;
import io.hsmbridge.locate.Locator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** An HSM of {@link HsmCommand}, as the answer to its creation describes it. */
public final class CreatedHsm {

  private final Map<String, String> answer;

  CreatedHsm(Map<String, String> answer) {
    this.answer = answer;
  }

  /**
   * Creates an HSM that nobody judges.
   *
   * @param options those of {@code hsmbridge temporary}
   */
  public static CreatedHsm of(String... options) throws IOException {
    return create(List.of(options), Switches.NONE);
  }

  /**
   * Creates an HSM with the users of the {@link TestProperties}, if any. Each check includes it.
   */
  public static CreatedHsm of(Shape shape) throws IOException {
    List<String> options = new ArrayList<>(shape.options());
    Map<String, String> users = TestProperties.find().map(TestProperties::users).orElse(Map.of());
    users.forEach((name, password) -> options.add("--user=" + name + "=" + password));

    CreatedHsm hsm = create(options, shape.switches());
    hsm.control().watch();
    return hsm;
  }

  private static CreatedHsm create(List<String> options, Switches switches) throws IOException {
    String request = CommandPipe.quoteOptions(options.toArray(String[]::new));
    CreatedHsm hsm = new CreatedHsm(HsmCommand.send(request));
    Files.writeString(Locator.configurationIn(hsm.home()), switches.asConfiguration());
    return hsm;
  }

  Map<String, String> answer() {
    return answer;
  }

  public Path home() {
    return Path.of(answer.get("home"));
  }

  /** Returns its name in requests. */
  public String name() {
    return home().getFileName().toString();
  }

  public String user() {
    return answer.get("user");
  }

  public String password() {
    return answer.get("password");
  }

  public String adminPassword() {
    return answer.get("admin_password");
  }

  public HsmControl control() {
    return new HsmControl(HsmCommand::send, name());
  }
}
