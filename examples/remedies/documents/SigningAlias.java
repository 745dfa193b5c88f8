import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

/**
 * Replaces {@code keystore.aliases()} in PDFBox's example {@code CreateSignatureBase}. The
 * example's loop then sees only your key, and still checks its certificate.
 */
public final class SigningAlias {
  private SigningAlias() {}

  /** Returns just this alias, or throws if it is not a private key with a certificate chain. */
  public static Enumeration<String> only(KeyStore keyStore, String alias) throws KeyStoreException {
    if (!keyStore.isKeyEntry(alias) || keyStore.getCertificateChain(alias) == null) {
      throw new KeyStoreException("The keystore has no key with a certificate chain: " + alias);
    }
    return Collections.enumeration(List.of(alias));
  }
}
