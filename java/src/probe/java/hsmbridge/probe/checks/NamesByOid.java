package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Names;
import hsmbridge.probe.Trial;

@Fact(
    summary = "Object identifiers may be missing as names of algorithms.",
    source =
        "inferred, the user guide does not list them in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "names-by-oid")
final class NamesByOid implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    return Names.trial(hsm, "names-by-oid");
  }
}
