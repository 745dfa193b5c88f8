package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Oaep;
import hsmbridge.probe.Trial;
import java.security.spec.MGF1ParameterSpec;

@Fact(
    summary = "OAEP may refuse a label.",
    source = "inferred from the user guide, \"Supported mechanisms for the PKCS #11 library\"",
    prints = "works",
    finding = "oaep-label")
final class OaepLabel implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    return Oaep.trial(hsm, Oaep.of(MGF1ParameterSpec.SHA256, new byte[] {7}));
  }
}
