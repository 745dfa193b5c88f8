package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.PrivateKey;

@Fact(
    summary = "RSASSA-PSS needs parameters; SHA256withRSA/PSS does not.",
    source =
        "inferred, AWS's sample RSAOperationsRunner shows the first half; the second is as in the JDK",
    prints = "SignatureException…")
final class PssWithoutParameters implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    PrivateKey key = hsm.rsaPair().getPrivate();
    hsm.sign("SHA256withRSA/PSS", key, new byte[16]);

    return Trial.of(() -> hsm.sign("RSASSA-PSS", key, new byte[16]));
  }
}
