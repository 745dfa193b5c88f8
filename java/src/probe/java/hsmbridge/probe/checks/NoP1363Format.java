package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Names;
import hsmbridge.probe.Trial;

@Fact(
    summary = "ECDSA signatures are DER only: the P1363 format is not supported.",
    source =
        "documented, user guide, \"Supported mechanisms for JCE provider\"; the message is that of JCA",
    prints =
        "NoSuchAlgorithmException: no such algorithm: NONEwithECDSAinP1363Format for provider CloudHSM…",
    finding = "ecdsa-p1363")
final class NoP1363Format implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    return Names.trial(hsm, "ecdsa-p1363");
  }
}
