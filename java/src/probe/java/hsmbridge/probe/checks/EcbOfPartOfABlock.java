package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.Cipher;

@Fact(
    summary = "AES without padding accepts only whole blocks.",
    source = "inferred from the documentation of Cipher",
    prints = "IllegalBlockSizeException…")
final class EcbOfPartOfABlock implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    Cipher cipher = hsm.cipher("AES/ECB/NoPadding", Cipher.ENCRYPT_MODE, hsm.aesKey());
    cipher.doFinal(new byte[16]);

    return Trial.of(() -> cipher.doFinal(new byte[15]));
  }
}
