package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "A cipher with padding decrypts no data to no data.",
    source = "inferred from SunJCE and SunPKCS11",
    prints = "0")
final class EmptyPaddedCiphertext implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    byte[] encrypted =
        hsm.cipher("AES/ECB/PKCS5Padding", Cipher.ENCRYPT_MODE, key).doFinal(new byte[1]);
    Cipher cipher = hsm.cipher("AES/ECB/PKCS5Padding", Cipher.DECRYPT_MODE, key);
    cipher.doFinal(encrypted);

    return () -> cipher.doFinal().length;
  }
}
