import java.security.Key;
import java.security.PrivateKey;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;

/** A recipient for one message, which destroys the session key that BouncyCastle unwraps. */
final class HsmRecipient extends JceKeyTransEnvelopedRecipient implements AutoCloseable {
  private Key contentKey;

  HsmRecipient(PrivateKey key) {
    super(key);
  }

  @Override
  protected Key extractSecretKey(AlgorithmIdentifier rsa, AlgorithmIdentifier aes, byte[] wrapped)
      throws CMSException {
    contentKey = super.extractSecretKey(rsa, aes, wrapped);
    return contentKey;
  }

  @Override
  public void close() throws DestroyFailedException {
    if (contentKey instanceof Destroyable key) {
      key.destroy();
    }
  }
}
