package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "An AES key can compute HMACs too.",
    source = "seen, client SDK 5.16.2",
    prints = "48")
final class HmacWithAesKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.mac("HmacSHA384", hsm.hmacKey(Map.of()), new byte[16]);
    SecretKey key = hsm.aesKey();

    return () -> hsm.mac("HmacSHA384", key, new byte[16]).length;
  }
}
