package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Skipped;
import hsmbridge.probe.Trial;
import java.security.PrivateKey;
import java.util.Map;

@Fact(
    summary = "A client that reads keys in clear may have no format for a private ML-DSA key.",
    source = "inferred, the user guide has none in \"get-encoded-take-out-private-keys\"",
    prints = "works",
    finding = "ml-dsa-in-clear")
final class MlDsaInClear implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    if (hsm.ecPair(Map.of(), Map.of("EXTRACTABLE", true)).getPrivate().getEncoded() == null) {
      throw new Skipped("this client reads no keys in clear");
    }
    PrivateKey key = hsm.mlDsaPair("MlDsa44").getPrivate();

    return Trial.of(() -> Trial.require(key.getEncoded() != null, "getEncoded() is null"));
  }
}
