package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

@Fact(
    summary = "GCMUnwrapKeySpec gives the IV and the attributes of the unwrapped key.",
    source = "inferred, the migration guide names the class, but not its package and constructor",
    prints = "InvalidKeyException…")
final class UnwrapKeySpec implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey wrapping = hsm.aesKey();
    Cipher cipher = hsm.cipher("AES/GCM/NoPadding", Cipher.WRAP_MODE, wrapping);
    byte[] wrapped = cipher.wrap(hsm.aesKey());
    GCMParameterSpec iv = new GCMParameterSpec(128, cipher.getIV());
    cipher.init(Cipher.UNWRAP_MODE, wrapping, iv);
    hsm.wrap(wrapping, hsm.unwrap(cipher, wrapped));

    Object attributes = hsm.forNewKey(Map.of("EXTRACTABLE", false));
    Object spec = hsm.api().create("provider.spec.GCMUnwrapKeySpec", iv, attributes);
    cipher.init(Cipher.UNWRAP_MODE, wrapping, (AlgorithmParameterSpec) spec);
    Key notExtractable = hsm.unwrap(cipher, wrapped);

    return Trial.of(() -> hsm.wrap(wrapping, notExtractable));
  }
}
