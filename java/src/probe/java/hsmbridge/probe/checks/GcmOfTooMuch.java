package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

@Fact(
    summary = "AES-GCM accepts at most 16,000 bytes of data.",
    source =
        "documented, user guide, \"Known issues for the JCE SDK\"; the exception is that of JCA",
    prints = "IllegalBlockSizeException…")
final class GcmOfTooMuch implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    encrypt(hsm, key, 16_000);

    return Trial.of(() -> encrypt(hsm, key, 16_001));
  }

  private static void encrypt(Hsm hsm, SecretKey key, int size) throws Exception {
    hsm.cipher("AES/GCM/NoPadding", Cipher.ENCRYPT_MODE, key).doFinal(new byte[size]);
  }
}
