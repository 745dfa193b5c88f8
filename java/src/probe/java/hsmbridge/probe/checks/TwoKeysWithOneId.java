package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "Two persistent keys may be unable to have one ID.",
    source = "inferred, an hsm1.medium refused that",
    prints = "works",
    finding = "id-in-use",
    persistent = true)
final class TwoKeysWithOneId implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    byte[] id = hsm.newId();
    hsm.aesKey(Map.of("TOKEN", true));
    hsm.aesKey(Map.of("TOKEN", true, "ID", id));

    Trial.require(hsm.find(Map.of("ID", id)).size() == 1, "the key is not found by its ID");
    Map<String, ?> sameId = Map.of("TOKEN", true, "ID", id);

    return Trial.ofAll(
        Map.of(
            "secret key", () -> hsm.aesKey(sameId),
            "private key", () -> hsm.ecPair(Map.of("TOKEN", true), sameId)));
  }
}
