package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

@Fact(
    summary =
        "AES-GCM ignores the program's IV. The HSM generates 12 bytes, which getIV returns after doFinal.",
    source =
        "documented, user guide, \"Supported mechanisms for JCE provider\"; 12 bytes seen on hsm2m.medium",
    prints = "12 bytes, not the program's")
final class GcmIgnoresTheIv implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    hsm.encrypt(key);

    return () -> {
      Cipher cipher =
          hsm.cipher(
              "AES/GCM/NoPadding",
              Cipher.ENCRYPT_MODE,
              key,
              new GCMParameterSpec(128, new byte[12]));
      byte[] encrypted = cipher.doFinal(new byte[4]);
      byte[] iv = cipher.getIV();
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, iv));
      cipher.doFinal(encrypted);

      String origin = Arrays.equals(iv, new byte[12]) ? "the program's" : "not the program's";
      return iv.length + " bytes, " + origin;
    };
  }
}
