package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Oaep;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.spec.MGF1ParameterSpec;
import javax.crypto.Cipher;

@Fact(
    summary =
        "OAEPWithSHA-256 uses SHA-256 for MGF1 too. The JDK's provider uses SHA-1, so the two are incompatible.",
    source = "seen, client SDK 5.16.2",
    prints = "BadPaddingException…")
final class OaepWithOneHash implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.rsaPair();
    String transformation = "RSA/ECB/OAEPWithSHA-256AndMGF1Padding";
    Cipher software = Cipher.getInstance(transformation, "SunJCE");
    software.init(
        Cipher.ENCRYPT_MODE, keys.getPublic(), Oaep.of(MGF1ParameterSpec.SHA256, new byte[0]));
    hsm.cipher(transformation, Cipher.DECRYPT_MODE, keys.getPrivate())
        .doFinal(software.doFinal(new byte[16]));

    Cipher withDefaults = Cipher.getInstance(transformation, "SunJCE");
    withDefaults.init(Cipher.ENCRYPT_MODE, keys.getPublic());
    byte[] encrypted = withDefaults.doFinal(new byte[16]);

    return Trial.of(
        () ->
            hsm.cipher(transformation, Cipher.DECRYPT_MODE, keys.getPrivate()).doFinal(encrypted));
  }
}
