package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.Key;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "An unwrapped key is in the HSM too, and can be wrapped again.",
    source =
        "inferred from the defaults in the user guide, \"Supported Java key attributes\", which names no unwrapping",
    prints = "40")
final class UnwrappedKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    Key unwrapped =
        hsm.unwrap(hsm.cipher(Hsm.AES_WRAP, Cipher.UNWRAP_MODE, key), hsm.wrap(key, key));

    return () -> hsm.wrap(key, unwrapped).length;
  }
}
