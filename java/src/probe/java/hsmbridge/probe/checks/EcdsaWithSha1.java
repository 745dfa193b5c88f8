package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.PrivateKey;

@Fact(
    summary = "ECDSA signs with SHA-1, but not in FIPS mode.",
    source = "seen, hsm2m.medium with AWS's PKCS#11 library of client SDK 5.18.1",
    prints = "works",
    inFips = "…Exception…")
final class EcdsaWithSha1 implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    PrivateKey key = hsm.ecPair().getPrivate();
    hsm.sign("SHA256withECDSA", key, new byte[16]);

    return Trial.of(() -> hsm.sign("SHA1withECDSA", key, new byte[16]));
  }
}
