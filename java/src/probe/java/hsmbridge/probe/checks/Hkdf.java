package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "The class HkdfParameterSpec may be missing.",
    source =
        "inferred, the user guide does not list HKDF in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "hkdf")
final class Hkdf implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.deriveWithCmac(hsm.aesKey(Map.of("DERIVE", true)));
    SecretKey base = hsm.hmacKey(Map.of("DERIVE", true));
    Object attributes = hsm.forNewKey(Map.of("SIZE", 128));

    return Trial.of(
        () -> {
          byte[] salt = new byte[32];
          byte[] info = new byte[16];
          hsm.derive(
              hsm.api()
                  .create(
                      "provider.spec.HkdfParameterSpec", "SHA-256", salt, info, attributes, base));
        });
  }
}
