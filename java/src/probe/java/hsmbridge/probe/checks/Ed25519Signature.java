package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.KeyPairGenerator;

@Fact(
    summary = "Ed25519 is supported, except in FIPS mode. A signature has 64 bytes.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "64",
    inFips = "…Exception…")
final class Ed25519Signature implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.sign("SHA256withECDSA", hsm.ecPair().getPrivate(), new byte[16]);

    return () -> {
      KeyPair keys =
          hsm.own(KeyPairGenerator.getInstance("Ed25519", hsm.provider()).generateKeyPair());
      return hsm.sign("Ed25519", keys.getPrivate(), new byte[16]).length;
    };
  }
}
