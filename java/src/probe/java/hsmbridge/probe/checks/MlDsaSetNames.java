package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Names;
import hsmbridge.probe.Trial;
import java.security.KeyPairGenerator;

@Fact(
    summary = "The key pair generators and key factories ML-DSA-44, -65 and -87 may be missing.",
    source =
        "inferred, the user guide does not list them in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "ml-dsa-set-names")
final class MlDsaSetNames implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPairGenerator.getInstance("ML-DSA", hsm.provider());

    return Names.trial(hsm, "ml-dsa-set-names");
  }
}
