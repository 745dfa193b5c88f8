package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.HexFormat;
import javax.crypto.Cipher;

@Fact(
    summary = "Until doFinal, the IV of AES-GCM is 12 zero bytes.",
    source =
        "seen, https://github.com/sunchaoqun/cloudhsm (AesGcmCodec.java) and https://github.com/aobao32/cloudhsm-101",
    prints = "000000000000000000000000")
final class GcmIvBeforeDoFinal implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    Cipher cipher = hsm.cipher("AES/GCM/NoPadding", Cipher.ENCRYPT_MODE, hsm.aesKey());

    return () -> HexFormat.of().formatHex(cipher.getIV());
  }
}
