package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A new RSA key may need the attribute PUBLIC_EXPONENT.",
    source = "inferred, AWS's PKCS#11 library needs it, and AWS's samples always give it",
    prints = "works",
    finding = "rsa-without-exponent")
final class RsaWithoutExponent implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.rsaPair();

    return Trial.of(() -> hsm.pair("RSA", Map.of("MODULUS_BITS", 2048), Map.of()));
  }
}
