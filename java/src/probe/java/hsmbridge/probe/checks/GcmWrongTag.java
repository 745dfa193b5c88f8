package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

@Fact(
    summary = "A modified AES-GCM ciphertext is refused with JCA's standard exception.",
    source = "inferred from the documentation of Cipher",
    prints = "AEADBadTagException…")
final class GcmWrongTag implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    Cipher cipher = hsm.cipher("AES/GCM/NoPadding", Cipher.ENCRYPT_MODE, key);
    byte[] encrypted = cipher.doFinal(new byte[16]);
    GCMParameterSpec iv = new GCMParameterSpec(128, cipher.getIV());
    hsm.cipher("AES/GCM/NoPadding", Cipher.DECRYPT_MODE, key, iv).doFinal(encrypted);
    encrypted[0] ^= 1;

    return Trial.of(
        () -> hsm.cipher("AES/GCM/NoPadding", Cipher.DECRYPT_MODE, key, iv).doFinal(encrypted));
  }
}
