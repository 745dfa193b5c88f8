package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "AES-CBC can unwrap keys, but cannot wrap them.",
    source =
        "documented, user guide, \"Supported mechanisms for JCE provider\"; the exception is that of JCA",
    prints = "UnsupportedOperationException…")
final class CbcDoesNotWrap implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    hsm.wrap(key, key);

    return Trial.of(() -> hsm.cipher("AES/CBC/NoPadding", Cipher.WRAP_MODE, key));
  }
}
