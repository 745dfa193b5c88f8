package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;

@Fact(
    summary = "A second provider without a configuration may be refused.",
    source = "inferred, it was in 2022: https://github.com/mc1arke/aws-hsmv5-testpack",
    prints = "works",
    finding = "second-provider",
    last = true)
final class SecondProvider implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.encrypt(hsm.aesKey());

    return Trial.of(() -> hsm.api().create("provider.CloudHsmProvider"));
  }
}
