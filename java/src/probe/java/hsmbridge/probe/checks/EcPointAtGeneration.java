package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A new key pair does not accept EC_POINT, because the HSM computes it.",
    source =
        "seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/78, which does not say which call throws",
    prints = "…AddAttributeException: Unsupported Attribute…")
final class EcPointAtGeneration implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.ecPair();

    return Trial.of(() -> hsm.ecPair(Map.of("EC_POINT", new byte[65]), Map.of()));
  }
}
