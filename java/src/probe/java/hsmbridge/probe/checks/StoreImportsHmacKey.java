package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.io.OutputStream;
import java.security.KeyStore;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

@Fact(
    summary = "A keystore may import no secret keys from keytool but AES and DESede.",
    source = "inferred from the user guide, \"create_key_keytool_5\"",
    prints = "works",
    finding = "keytool-other-secret",
    persistent = true)
final class StoreImportsHmacKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    store(hsm, "AES");

    return Trial.of(() -> store(hsm, "HmacSHA256"));
  }

  /** Makes the calls of {@code keytool -genseckey}. */
  private static void store(Hsm hsm, String algorithm) throws Exception {
    char[] password = "password".toCharArray();
    SecretKey key = KeyGenerator.getInstance(algorithm, "SunJCE").generateKey();
    KeyStore keys = hsm.keyStore();
    keys.setKeyEntry(hsm.newLabel(), key, password, null);
    keys.store(OutputStream.nullOutputStream(), password);
  }
}
