package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "A modified wrapped key cannot be unwrapped.",
    source = "inferred from the documentation of Cipher",
    prints = "InvalidKeyException…")
final class ChangedWrappedKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    byte[] wrapped = hsm.wrap(key, hsm.aesKey());
    hsm.unwrap(hsm.cipher(Hsm.AES_WRAP, Cipher.UNWRAP_MODE, key), wrapped);
    wrapped[0] ^= 1;

    return Trial.of(() -> hsm.unwrap(hsm.cipher(Hsm.AES_WRAP, Cipher.UNWRAP_MODE, key), wrapped));
  }
}
