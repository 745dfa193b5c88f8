package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

@Fact(
    summary = "The class UnwrapParameterSpec may be missing.",
    source = "inferred, the migration guide names only one class for each mode",
    prints = "works",
    finding = "unwrap-spec")
final class UnwrapParameterSpec implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey wrapping = hsm.aesKey();
    Cipher cipher = hsm.cipher("AES/GCM/NoPadding", Cipher.WRAP_MODE, wrapping);
    byte[] wrapped = cipher.wrap(hsm.aesKey());
    GCMParameterSpec iv = new GCMParameterSpec(128, cipher.getIV());
    cipher.init(Cipher.UNWRAP_MODE, wrapping, iv);
    hsm.unwrap(cipher, wrapped);
    Object attributes = hsm.forNewKey(Map.of());

    return Trial.of(
        () -> {
          Object spec = hsm.api().create("provider.spec.UnwrapParameterSpec", iv, attributes);
          cipher.init(Cipher.UNWRAP_MODE, wrapping, (AlgorithmParameterSpec) spec);
          hsm.unwrap(cipher, wrapped);
        });
  }
}
