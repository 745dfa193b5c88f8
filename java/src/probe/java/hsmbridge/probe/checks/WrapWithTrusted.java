package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "A key with WRAP_WITH_TRUSTED can be wrapped only by a trusted key.",
    source =
        "documented, user guide, \"Supported Java key attributes\"; the exception is that of JCA",
    prints = "InvalidKeyException…")
final class WrapWithTrusted implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey wrapping = hsm.aesKey();
    hsm.wrap(wrapping, hsm.aesKey());
    SecretKey key = hsm.aesKey(Map.of("WRAP_WITH_TRUSTED", true));

    return Trial.of(() -> hsm.wrap(wrapping, key));
  }
}
