import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

/**
 * Replaces {@code keystore.aliases()} in your copy of PDFBox's example {@code CreateSignatureBase},
 * whose loop then sees only your key.
 *
 * <pre>Enumeration&lt;String&gt; aliases = SigningAlias.only(keystore, "invoices");</pre>
 *
 * <p><b>Symptom:</b> The example {@code CreateSignature} fails with a {@code ClassCastException},
 * or signs with another key than yours.
 *
 * <p><b>Reason:</b> The example takes the first key of the keystore, and CloudHSM's keystore lists
 * all keys that the user sees, AES keys too.
 *
 * <p><b>Limits:</b> Like the example, it checks the certificate's dates only when you call it. A
 * program that runs for long must call it again before it signs.
 */
public final class SigningAlias {
  private SigningAlias() {}

  /**
   * Returns just this alias.
   *
   * @throws KeyStoreException unless it is a key with a certificate that is valid now
   */
  public static Enumeration<String> only(KeyStore keyStore, String alias) throws KeyStoreException {
    Certificate[] chain = keyStore.isKeyEntry(alias) ? keyStore.getCertificateChain(alias) : null;
    if (chain == null || chain.length == 0 || !(chain[0] instanceof X509Certificate certificate)) {
      throw new KeyStoreException("The keystore has no key with a certificate chain: " + alias);
    }

    try {
      certificate.checkValidity();
    } catch (CertificateException e) {
      throw new KeyStoreException(
          "The certificate of " + alias + " is expired or not yet valid. Import a valid one.", e);
    }
    return Collections.enumeration(List.of(alias));
  }
}
