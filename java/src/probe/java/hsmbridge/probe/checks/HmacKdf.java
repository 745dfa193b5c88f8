package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "The class HmacKdfParameterSpec may be missing.",
    source =
        "inferred, the user guide does not list this KDF in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "hmac-kdf")
final class HmacKdf implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.deriveWithCmac(hsm.aesKey(Map.of("DERIVE", true)));
    SecretKey base = hsm.hmacKey(Map.of("DERIVE", true));
    Object attributes = hsm.forNewKey(Map.of("SIZE", 128));

    return Trial.of(
        () -> {
          Object data =
              hsm.api()
                  .create("provider.spec.HmacKdfFixedInputData", new byte[] {7}, new byte[] {9});
          hsm.derive(
              hsm.api()
                  .create("provider.spec.HmacKdfParameterSpec", attributes, "SHA-256", data, base));
        });
  }
}
