package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.PublicKey;
import javax.crypto.Cipher;

@Fact(
    summary = "RSA encrypts with PKCS#1 v1.5 padding, but not in FIPS mode.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "256",
    inFips = "…Exception…")
final class Pkcs1Encryption implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    PublicKey key = hsm.rsaPair().getPublic();
    hsm.cipher("RSA/ECB/OAEPPadding", Cipher.ENCRYPT_MODE, key).doFinal(new byte[16]);

    return () ->
        hsm.cipher("RSA/ECB/PKCS1Padding", Cipher.ENCRYPT_MODE, key).doFinal(new byte[16]).length;
  }
}
