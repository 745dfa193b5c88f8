import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import javax.security.auth.callback.CallbackHandler;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.common.ext.WSSecurityException.ErrorCode;

/** Keeps one key and its certificate, so that WSS4J does not search the HSM for each message. */
final class OneKeyMerlin extends Merlin {
  private final String alias;
  private final PrivateKey privateKey;
  private final PublicKey publicKey;

  OneKeyMerlin(KeyStore keyStore, String alias) throws GeneralSecurityException, IOException {
    var certificate = keyStore.getCertificate(alias);
    this.alias = alias;
    privateKey = (PrivateKey) keyStore.getKey(alias, null);
    publicKey = certificate.getPublicKey();

    KeyStore inMemory = KeyStore.getInstance("PKCS12");
    inMemory.load(null, null);
    inMemory.setCertificateEntry(alias, certificate);
    setKeyStore(inMemory);
  }

  @Override
  public PrivateKey getPrivateKey(String wanted, String password) throws WSSecurityException {
    return keyIf(alias.equals(wanted));
  }

  @Override
  public PrivateKey getPrivateKey(X509Certificate wanted, CallbackHandler passwords)
      throws WSSecurityException {
    return getPrivateKey(wanted.getPublicKey(), passwords);
  }

  @Override
  public PrivateKey getPrivateKey(PublicKey wanted, CallbackHandler passwords)
      throws WSSecurityException {
    return keyIf(publicKey.equals(wanted));
  }

  private PrivateKey keyIf(boolean matches) throws WSSecurityException {
    if (!matches) {
      throw new WSSecurityException(ErrorCode.SECURITY_TOKEN_UNAVAILABLE);
    }
    return privateKey;
  }
}
