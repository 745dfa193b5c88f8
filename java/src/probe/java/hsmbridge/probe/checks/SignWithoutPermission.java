package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.PrivateKey;
import java.util.Map;

@Fact(
    summary = "A private key without SIGN does not sign.",
    source =
        "inferred, issue 69 of aws-samples/aws-cloudhsm-jce-examples shows this message, but for a key with SIGN",
    prints =
        "SignatureException…KeyUsageException: An attempt has been made to use a key for a cryptographic purpose…")
final class SignWithoutPermission implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.sign("SHA256withECDSA", hsm.ecPair().getPrivate(), new byte[16]);
    PrivateKey key = hsm.ecPair(Map.of(), Map.of("SIGN", false)).getPrivate();

    return Trial.of(() -> hsm.sign("SHA256withECDSA", key, new byte[16]));
  }
}
