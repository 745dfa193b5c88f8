package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Names;
import hsmbridge.probe.Trial;

@Fact(
    summary = "The provider may have no AlgorithmParameters.",
    source =
        "inferred, the user guide does not list them in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "algorithm-parameters")
final class ParametersOfAlgorithms implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    return Names.trial(hsm, "algorithm-parameters");
  }
}
