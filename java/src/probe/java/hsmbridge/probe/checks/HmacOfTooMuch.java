package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "HMAC with SHA-256 accepts at most 16,288 bytes of data.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "…Exception…")
final class HmacOfTooMuch implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.hmacKey(Map.of());
    hsm.mac("HmacSHA256", key, new byte[16_288]);

    return Trial.of(() -> hsm.mac("HmacSHA256", key, new byte[16_289]));
  }
}
