package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A keystore finds no key if both halves of a pair have the label.",
    source =
        "documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-migrate_to_sdk5.html",
    prints =
        "UnrecoverableKeyException: KeyStore should return only one key for the provided alias…")
final class PairWithOneLabel implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String own = hsm.newLabel();
    hsm.ecPair(Map.of(), Map.of("LABEL", own));
    Trial.require(hsm.keyStore().getKey(own, null) != null, "the key is not found");
    String shared = hsm.newLabel();
    hsm.ecPair(Map.of("LABEL", shared), Map.of("LABEL", shared));

    return () -> hsm.keyStore().getKey(shared, null).getAlgorithm();
  }
}
