package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.crypto.KeyGenerator;

@Fact(
    summary =
        "A new key is a session key, extractable, and encrypts, signs and wraps, but derives no keys.",
    source = "documented, user guide, \"Supported Java key attributes\"",
    prints = "TOKEN false, EXTRACTABLE true, ENCRYPT true, SIGN true, WRAP true, DERIVE false")
final class DefaultAttributes implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String label = hsm.newLabel();
    KeyGenerator generator = KeyGenerator.getInstance("AES", hsm.provider());
    generator.init(hsm.exactly(Map.of("LABEL", label, "SIZE", 256)));
    hsm.own(generator.generateKey());
    Trial.require(hsm.find(Map.of("LABEL", label)).size() == 1, "the key is not found");

    return () -> {
      List<String> values = new ArrayList<>();
      for (String name : List.of("TOKEN", "EXTRACTABLE", "ENCRYPT", "SIGN", "WRAP", "DERIVE")) {
        values.add(name + " " + !hsm.find(Map.of("LABEL", label, name, true)).isEmpty());
      }
      return String.join(", ", values);
    };
  }
}
