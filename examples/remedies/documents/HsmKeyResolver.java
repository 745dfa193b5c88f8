import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Provider;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.apache.xml.security.algorithms.JCEMapper;
import org.apache.xml.security.encryption.EncryptedData;
import org.apache.xml.security.encryption.EncryptedKey;
import org.apache.xml.security.encryption.EncryptionMethod;
import org.apache.xml.security.encryption.XMLCipher;
import org.apache.xml.security.encryption.XMLCipherInput;
import org.apache.xml.security.encryption.XMLCipherUtil;
import org.apache.xml.security.encryption.XMLEncryptionException;
import org.apache.xml.security.exceptions.XMLSecurityException;
import org.apache.xml.security.keys.KeyInfo;
import org.apache.xml.security.keys.keyresolver.implementations.EncryptedKeyResolver;
import org.apache.xml.security.keys.storage.StorageResolver;
import org.w3c.dom.Element;

/**
 * Replaces Santuario's {@code XMLCipher.setKEK}. The HSM decrypts a document's key, and the JVM
 * decrypts the content, so that no key is left in the HSM.
 *
 * <pre>
 * XMLCipher cipher = XMLCipher.getInstance();
 * HsmKeyResolver.init(cipher, encryptedData, privateKey, provider);
 * cipher.doFinal(document, encryptedData);
 * </pre>
 *
 * <p>It takes only RSA keys. The document's key is in the JVM's memory. If a document has several
 * recipients with RSA 1.5, it can take another recipient's key for its own, and then fails.
 */
public final class HsmKeyResolver extends EncryptedKeyResolver {
  private static final System.Logger LOG = System.getLogger(HsmKeyResolver.class.getName());

  private final String contentMethod;
  private final PrivateKey privateKey;
  private final Provider provider;

  private HsmKeyResolver(String contentMethod, PrivateKey privateKey, Provider provider) {
    super(contentMethod, null);
    this.contentMethod = contentMethod;
    this.privateKey = privateKey;
    this.provider = provider;
  }

  /**
   * Prepares a cipher for one {@code EncryptedData}. If none of its keys is for the private key,
   * {@code doFinal} fails as it does after {@code setKEK}.
   */
  public static void init(
      XMLCipher cipher, Element encryptedData, PrivateKey privateKey, Provider provider)
      throws XMLSecurityException {
    cipher.init(XMLCipher.DECRYPT_MODE, null);
    EncryptedData data = cipher.loadEncryptedData(encryptedData.getOwnerDocument(), encryptedData);
    KeyInfo keyInfo = data.getKeyInfo();
    if (keyInfo == null || data.getEncryptionMethod() == null) {
      throw new XMLEncryptionException("encryption.nokey");
    }

    String method = data.getEncryptionMethod().getAlgorithm();
    keyInfo.registerInternalKeyResolver(new HsmKeyResolver(method, privateKey, provider));
    keyInfo.setSecureValidation(true);
    cipher.init(XMLCipher.DECRYPT_MODE, keyInfo.getSecretKey());
  }

  /** Santuario calls this for each {@code EncryptedKey}, until one gives a key. */
  @Override
  protected SecretKey engineResolveSecretKey(
      Element element, String baseUri, StorageResolver storage, boolean secureValidation) {
    try {
      XMLCipher reader = XMLCipher.getInstance();
      reader.init(XMLCipher.UNWRAP_MODE, null);
      EncryptedKey encryptedKey = reader.loadEncryptedKey(element);
      var input = new XMLCipherInput(encryptedKey);
      input.setSecureValidation(secureValidation);
      byte[] encrypted = input.getBytes();

      EncryptionMethod transport = encryptedKey.getEncryptionMethod();
      return contentKey(rsaCipher(transport).doFinal(encrypted), transport);
    } catch (XMLEncryptionException | GeneralSecurityException e) {
      LOG.log(System.Logger.Level.DEBUG, "This EncryptedKey is damaged, or for another key", e);
      return null;
    }
  }

  private SecretKey contentKey(byte[] key, EncryptionMethod transport) {
    // With RSA 1.5, a provider may answer another recipient's key with random bytes, not an error.
    boolean isRandom =
        XMLCipher.RSA_v1dot5.equals(transport.getAlgorithm())
            && key.length * Byte.SIZE != JCEMapper.getKeyLengthFromURI(contentMethod);
    String algorithm = JCEMapper.getJCEKeyAlgorithmFromURI(contentMethod);
    if (isRandom || key.length == 0 || algorithm == null) {
      return null;
    }
    return new SecretKeySpec(key, algorithm);
  }

  private Cipher rsaCipher(EncryptionMethod method) throws GeneralSecurityException {
    String transport = method == null ? "" : method.getAlgorithm();
    if (XMLCipher.RSA_v1dot5.equals(transport)) {
      Cipher rsa = Cipher.getInstance("RSA/ECB/PKCS1Padding", provider);
      rsa.init(Cipher.DECRYPT_MODE, privateKey);
      return rsa;
    }
    if (!XMLCipher.RSA_OAEP.equals(transport) && !XMLCipher.RSA_OAEP_11.equals(transport)) {
      throw new GeneralSecurityException("The key was not encrypted with RSA.");
    }

    OAEPParameterSpec oaep =
        XMLCipherUtil.constructOAEPParameters(
            transport,
            method.getDigestAlgorithm(),
            method.getMGFAlgorithm(),
            method.getOAEPparams());
    String padding = "OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding";
    Cipher rsa = Cipher.getInstance("RSA/ECB/" + padding, provider);
    rsa.init(Cipher.DECRYPT_MODE, privateKey, oaep);
    return rsa;
  }
}
