package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "ECDH with the ANSI X9.63 KDF derives keys in the HSM. The private key needs DERIVE.",
    source = "documented, AWS's sample EcdhWithX963KdfRunner",
    prints = "AES 16")
final class EcdhWithX963Kdf implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.ecPair(Map.of(), Map.of("DERIVE", true));
    AlgorithmParameterSpec attributes = hsm.forNewKey(Map.of("SIZE", 256));

    return () -> {
      SecretKey secret = hsm.agree(keys, attributes, "AES");
      return secret.getAlgorithm() + " " + hsm.encrypt(secret).length;
    };
  }
}
