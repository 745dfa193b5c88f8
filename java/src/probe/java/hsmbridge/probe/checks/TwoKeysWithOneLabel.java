package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A keystore finds a key by its label, and no key if two have the label.",
    source = "seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/76",
    prints =
        "UnrecoverableKeyException: KeyStore should return only one key for the provided alias…")
final class TwoKeysWithOneLabel implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String label = hsm.newLabel();
    hsm.aesKey(Map.of("LABEL", label));
    Trial.require(hsm.keyStore().getKey(label, null) != null, "the first key is not found");
    hsm.aesKey(Map.of("LABEL", label));

    return () -> hsm.keyStore().getKey(label, null).getAlgorithm();
  }
}
