package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

@Fact(
    summary = "An hsm2m.medium does not unwrap with AES/CBC and an IV of zeros.",
    source = "documented, user guide, \"Known issues for AWS CloudHSM hsm2m.medium instances\"",
    prints = "…Exception…")
final class CbcUnwrapWithZeroIv implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    byte[] iv = new byte[16];
    new SecureRandom().nextBytes(iv);
    unwrap(hsm, key, iv);

    return Trial.of(() -> unwrap(hsm, key, new byte[16]));
  }

  private static void unwrap(Hsm hsm, SecretKey key, byte[] iv) throws Exception {
    Cipher cipher =
        hsm.cipher("AES/CBC/NoPadding", Cipher.UNWRAP_MODE, key, new IvParameterSpec(iv));
    hsm.unwrap(cipher, new byte[32]);
  }
}
