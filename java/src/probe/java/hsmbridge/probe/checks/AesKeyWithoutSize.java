package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;

@Fact(
    summary = "A new AES key requires the attribute SIZE.",
    source = "inferred, AWS's sample SymmetricKeys always gives SIZE; the exception is that of JCA",
    prints = "InvalidAlgorithmParameterException…")
final class AesKeyWithoutSize implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.aesKey();

    return Trial.of(() -> hsm.secretKey("AES", Map.of()));
  }
}
