package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyFactory;
import java.security.spec.KeySpec;
import java.security.spec.X509EncodedKeySpec;

@Fact(
    summary = "The key factory ML-DSA exports public keys, and imports none.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "…Exception…")
final class MlDsaImport implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyFactory factory = KeyFactory.getInstance("ML-DSA", hsm.provider());
    KeySpec exported =
        factory.getKeySpec(hsm.mlDsaPair("MlDsa44").getPublic(), X509EncodedKeySpec.class);

    return Trial.of(() -> hsm.own(factory.generatePublic(exported)));
  }
}
