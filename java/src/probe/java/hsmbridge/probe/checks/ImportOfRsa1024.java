package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyFactory;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;

@Fact(
    summary =
        "RSA-1024 private keys can be imported, except in FIPS mode, although they cannot be generated.",
    source = "seen, hsm2m.medium with AWS's PKCS#11 library of client SDK 5.18.1",
    prints = "RSA",
    inFips = "…Exception…")
final class ImportOfRsa1024 implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyFactory factory = KeyFactory.getInstance("RSA", hsm.provider());
    hsm.own(factory.generatePrivate(inSoftware(2048)));
    KeySpec small = inSoftware(1024);

    return () -> hsm.own(factory.generatePrivate(small)).getAlgorithm();
  }

  private static KeySpec inSoftware(int bits) throws Exception {
    return new PKCS8EncodedKeySpec(Hsm.softwarePair("RSA", bits).getPrivate().getEncoded());
  }
}
