package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.PrivateKey;

@Fact(
    summary =
        "The signature algorithm is named ML-DSA for all parameter sets. An ML-DSA-65 signature has 3309 bytes.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\", and FIPS 204",
    prints = "3309")
final class MlDsaSignature implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    PrivateKey key = hsm.mlDsaPair("MlDsa65").getPrivate();

    return () -> hsm.sign("ML-DSA", key, new byte[100]).length;
  }
}
