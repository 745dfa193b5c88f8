package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "A key without ENCRYPT does not encrypt.",
    source = "inferred from the message in issue 69 of aws-samples/aws-cloudhsm-jce-examples",
    prints =
        "KeyUsageException: An attempt has been made to use a key for a cryptographic purpose…")
final class EncryptWithoutPermission implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.encrypt(hsm.aesKey());
    SecretKey key = hsm.aesKey(Map.of("ENCRYPT", false));

    return Trial.of(() -> hsm.encrypt(key));
  }
}
