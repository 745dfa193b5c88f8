import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;

/** A recipient for RSA OAEP and AES, for which the HSM decrypts only the key of each message. */
final class DecryptingRecipient extends JceKeyTransEnvelopedRecipient {
  private final PrivateKey key;

  DecryptingRecipient(PrivateKey key) {
    super(key);
    this.key = key;
  }

  @Override
  protected Key extractSecretKey(AlgorithmIdentifier rsa, AlgorithmIdentifier aes, byte[] wrapped)
      throws CMSException {
    try {
      AlgorithmParameters oaep = AlgorithmParameters.getInstance("OAEP");
      oaep.init(rsa.getParameters().toASN1Primitive().getEncoded());
      Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM");
      cipher.init(Cipher.DECRYPT_MODE, key, oaep);
      return new SecretKeySpec(cipher.doFinal(wrapped), "AES");
    } catch (GeneralSecurityException | IOException e) {
      throw new CMSException("Cannot decrypt the key of the message", e);
    }
  }
}
