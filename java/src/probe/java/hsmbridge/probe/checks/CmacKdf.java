package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Arrays;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

@Fact(
    summary =
        "The AES-CMAC KDF computes MACs of prefix, counter and suffix. A 128-bit key is the first MAC.",
    source = "documented, AWS's sample AesCmacKdfOperationsRunner, and NIST SP 800-108",
    prints = "true")
final class CmacKdf implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey base = hsm.aesKey(Map.of("DERIVE", true));
    byte[] mac = hsm.mac("AESCMAC", base, new byte[] {7, 1, 9});
    Cipher software = Cipher.getInstance("AES/ECB/NoPadding", "SunJCE");
    software.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(mac, "AES"));
    byte[] expected = software.doFinal(new byte[16]);

    return () -> Arrays.equals(hsm.encrypt(hsm.deriveWithCmac(base)), expected);
  }
}
