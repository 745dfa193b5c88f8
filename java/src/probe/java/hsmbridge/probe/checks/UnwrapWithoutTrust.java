package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "A key that is not trusted may be unable to unwrap one with WRAP_WITH_TRUSTED.",
    source = "inferred from the user guide, \"Supported Java key attributes\"",
    prints = "works",
    finding = "unwrap-without-trust")
final class UnwrapWithoutTrust implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    byte[] wrapped = hsm.wrap(key, hsm.aesKey());
    hsm.unwrap(hsm.cipher(Hsm.AES_WRAP, Cipher.UNWRAP_MODE, key, hsm.forNewKey(Map.of())), wrapped);
    AlgorithmParameterSpec attributes = hsm.forNewKey(Map.of("WRAP_WITH_TRUSTED", true));

    return Trial.of(
        () -> hsm.unwrap(hsm.cipher(Hsm.AES_WRAP, Cipher.UNWRAP_MODE, key, attributes), wrapped));
  }
}
