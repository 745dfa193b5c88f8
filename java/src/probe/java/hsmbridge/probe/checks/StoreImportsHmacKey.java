package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.io.OutputStream;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    Map<String, Trial.Calls> ways = new HashMap<>();
    for (String hash : List.of("SHA1", "SHA224", "SHA256", "SHA384", "SHA512")) {
      ways.put("Hmac" + hash, () -> store(hsm, "Hmac" + hash));
    }
    return Trial.ofAll(ways);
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
