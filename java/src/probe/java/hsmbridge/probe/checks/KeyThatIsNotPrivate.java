package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary =
        "A key may be generated with PRIVATE false, although AWS's PKCS#11 library refuses that.",
    source =
        "inferred, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-attributes_5.html",
    prints = "AES")
final class KeyThatIsNotPrivate implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.aesKey();

    return () -> hsm.aesKey(Map.of("PRIVATE", false)).getAlgorithm();
  }
}
