package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "A key without SIGN cannot compute an HMAC.",
    source = "inferred from the message in issue 69 of aws-samples/aws-cloudhsm-jce-examples",
    prints = "KeyUsageException…")
final class MacWithoutPermission implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.mac("HmacSHA256", hsm.hmacKey(Map.of()), new byte[16]);
    SecretKey key = hsm.hmacKey(Map.of("SIGN", false));

    return Trial.of(() -> hsm.mac("HmacSHA256", key, new byte[16]));
  }
}
