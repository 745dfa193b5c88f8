import eu.europa.esig.dss.token.KeyStoreSignatureTokenConnection;
import java.io.IOException;
import java.security.KeyStore.PasswordProtection;
import java.security.NoSuchAlgorithmException;
import java.security.Signature;

/**
 * Replaces DSS's {@code KeyStoreSignatureTokenConnection}, and signs with the provider of the
 * keystore {@code CloudHSM}. Call {@code getKey(alias)} once, and keep the entry.
 *
 * <p>Only the provider's algorithms work, so {@code signDigest} fails with RSA-PSS.
 */
public final class HsmSignatureToken extends KeyStoreSignatureTokenConnection {
  /** Opens the keystore file that has the certificates. */
  public HsmSignatureToken(String file, PasswordProtection password) throws IOException {
    super(file, "CloudHSM", password);
  }

  @Override
  protected Signature getSignatureInstance(String algorithm) throws NoSuchAlgorithmException {
    return Signature.getInstance(algorithm, getKeyStore().getProvider());
  }
}
