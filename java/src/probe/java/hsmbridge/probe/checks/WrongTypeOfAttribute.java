package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "An attribute accepts only values of its own type: SIZE is a number.",
    source = "inferred from the exceptions that put declares",
    prints = "AddAttributeException…")
final class WrongTypeOfAttribute implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.exactly(Map.of("SIZE", 256));

    return Trial.of(() -> hsm.exactly(Map.of("SIZE", "256")));
  }
}
