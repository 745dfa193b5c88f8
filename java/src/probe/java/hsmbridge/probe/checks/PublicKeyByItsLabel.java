package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A keystore finds a public key by its own label.",
    source =
        "seen, https://github.com/besu-eth/besu-hsm-plugin/blob/main/docs/aws-CloudHSM/2QBFTSetup-JCE.md",
    prints = "X.509")
final class PublicKeyByItsLabel implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String ofPublic = hsm.newLabel();
    String ofPrivate = hsm.newLabel();
    hsm.ecPair(Map.of("LABEL", ofPublic), Map.of("LABEL", ofPrivate));
    Trial.require(hsm.keyStore().getKey(ofPrivate, null) != null, "the private key is not found");

    return () -> hsm.keyStore().getKey(ofPublic, null).getFormat();
  }
}
