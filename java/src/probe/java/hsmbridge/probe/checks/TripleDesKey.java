package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "Triple DES keys are generated, but not in FIPS mode.",
    source = "documented, user guide, \"Supported key types for JCE provider\"",
    prints = "DESede",
    inFips = "…Exception…")
final class TripleDesKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.aesKey();

    return () -> hsm.secretKey("DESede", Map.of()).getAlgorithm();
  }
}
