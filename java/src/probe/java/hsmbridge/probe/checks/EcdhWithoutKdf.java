package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.util.Map;
import javax.crypto.KeyAgreement;

@Fact(
    summary = "ECDH without a key derivation function is disabled.",
    source =
        "seen, issue 84 of aws-samples/aws-cloudhsm-jce-examples, and the PKCS#11 library of client SDK 5.18.1",
    prints = "…Exception…")
final class EcdhWithoutKdf implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.ecPair(Map.of(), Map.of("DERIVE", true));
    hsm.agree(keys, hsm.forNewKey(Map.of("SIZE", 256)), "AES");

    return () -> {
      KeyAgreement agreement = KeyAgreement.getInstance("ECDH", hsm.provider());
      agreement.init(keys.getPrivate());
      agreement.doPhase(keys.getPublic(), true);
      return agreement.generateSecret().length;
    };
  }
}
