import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.jcajce.EnvelopedDataHelper;
import org.bouncycastle.cms.jcajce.JceKeyTransAuthEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.operator.GenericKey;

/**
 * Replaces BouncyCastle's {@code JceKeyTransEnvelopedRecipient} for an RSA key of the HSM. The HSM
 * only decrypts the key of each message, so it keeps nothing. Threads can share a recipient.
 *
 * <pre>{@code
 * Recipient recipient = new DecryptingRecipient(key).setProvider(new BouncyCastleProvider());
 * }</pre>
 *
 * <p>The provider that you set decrypts the content, so it must not be CloudHSM. The key of a
 * message is in the JVM's memory. {@code setAlgorithmMapping} has no effect.
 *
 * <p>It needs BouncyCastle 1.87. Do not delete {@code checkContentAlgorithm} to compile it with
 * 1.85 or 1.86: it would then ignore your allowed ciphers and your minimum tag size.
 */
public final class DecryptingRecipient extends JceKeyTransEnvelopedRecipient {
  private final PrivateKey key;

  public DecryptingRecipient(PrivateKey key) {
    super(key);
    this.key = key;
  }

  @Override
  protected Key extractSecretKey(
      AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
      throws CMSException {
    checkContentAlgorithm(content);
    return contentKey(helper, validateKeySize, content, decrypt(key, transport, encryptedKey));
  }

  /** Replaces {@code JceKeyTransAuthEnvelopedRecipient} in the same way. */
  public static final class AuthEnveloped extends JceKeyTransAuthEnvelopedRecipient {
    private final PrivateKey key;

    public AuthEnveloped(PrivateKey key) {
      super(key);
      this.key = key;
    }

    @Override
    protected Key extractSecretKey(
        AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
        throws CMSException {
      checkContentAlgorithm(content);
      return contentKey(helper, validateKeySize, content, decrypt(key, transport, encryptedKey));
    }
  }

  private static Key contentKey(
      EnvelopedDataHelper helper, boolean checksSize, AlgorithmIdentifier content, byte[] bytes)
      throws CMSException {
    Key contentKey = helper.getJceKey(content, new GenericKey(content, bytes));
    if (checksSize) {
      helper.keySizeCheck(content, contentKey);
    }
    return contentKey;
  }

  private static byte[] decrypt(PrivateKey key, AlgorithmIdentifier transport, byte[] encryptedKey)
      throws CMSException {
    try {
      byte[] bytes = cipher(key, transport).doFinal(encryptedKey);
      if (bytes.length == 0) {
        throw new InvalidKeyException("The key is empty");
      }
      return bytes;
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      // The sender chooses the padding, and the HSM's refusal of one is an unchecked exception.
      throw new CMSException("Cannot decrypt the key of the message", e);
    }
  }

  private static Cipher cipher(PrivateKey key, AlgorithmIdentifier transport)
      throws GeneralSecurityException, IOException {
    if (PKCSObjectIdentifiers.rsaEncryption.equals(transport.getAlgorithm())) {
      Cipher cipher = Cipher.getInstance("RSA/ECB/PKCS1Padding", "CloudHSM");
      cipher.init(Cipher.DECRYPT_MODE, key);
      return cipher;
    }
    if (!PKCSObjectIdentifiers.id_RSAES_OAEP.equals(transport.getAlgorithm())
        || transport.getParameters() == null) {
      throw new NoSuchAlgorithmException("Neither PKCS#1 v1.5 nor OAEP with parameters");
    }

    AlgorithmParameters oaep = AlgorithmParameters.getInstance("OAEP");
    oaep.init(transport.getParameters().toASN1Primitive().getEncoded());
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, key, oaep.getParameterSpec(OAEPParameterSpec.class));
    return cipher;
  }
}
