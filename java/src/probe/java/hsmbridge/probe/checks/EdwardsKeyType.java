package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;

@Fact(
    summary =
        "KeyType.EC_EDWARDS may be missing. The comparison of classes lists all such members.",
    source = "inferred, no public text has it",
    prints = "works",
    finding = "extra-members")
final class EdwardsKeyType implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.api().constant("provider.attributes.KeyType", "EC");

    return Trial.of(() -> hsm.api().constant("provider.attributes.KeyType", "EC_EDWARDS"));
  }
}
