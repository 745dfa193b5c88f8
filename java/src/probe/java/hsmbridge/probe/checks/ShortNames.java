package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Names;
import hsmbridge.probe.Trial;

@Fact(
    summary = "Short names, such as the cipher AES or the digest SHA1, may be missing.",
    source =
        "inferred, the user guide does not list them in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "short-names")
final class ShortNames implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    return Names.trial(hsm, "short-names");
  }
}
