import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEDecrypterOption;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.crypto.ECDHDecrypter;
import com.nimbusds.jose.jca.JWEJCAContext;
import com.nimbusds.jose.util.Base64URL;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.util.Objects;
import java.util.Set;
import javax.crypto.SecretKey;

/**
 * Replaces Nimbus's {@code ECDHDecrypter}, which has one provider for the key agreement and for the
 * AES key wrap after it. Here the HSM does only the agreement.
 *
 * <p>It needs {@code configure-jce --enable-ecdh-without-kdf}, and a key with {@code derive=true}.
 * Before Nimbus 10.10, delete the parameters {@code options} and {@code maxLength}, and the import
 * of {@code JWEDecrypterOption}.
 */
public final class HsmEcdhDecrypter extends ECDHDecrypter {
  private final InSoftware inSoftware;

  public HsmEcdhDecrypter(ECPrivateKey privateKey) throws JOSEException {
    this(privateKey, null, Set.of());
  }

  public HsmEcdhDecrypter(
      ECPrivateKey privateKey, Set<String> deferredCriticalHeaders, Set<JWEDecrypterOption> options)
      throws JOSEException {
    super(privateKey, deferredCriticalHeaders, options);
    var hsm = Objects.requireNonNull(Security.getProvider("CloudHSM"), "Register CloudHSM first");
    getJCAContext().setKeyEncryptionProvider(hsm);
    inSoftware = new InSoftware(privateKey);
  }

  /** Nimbus calls this after it has checked the sender's point, and the HSM has agreed on z. */
  @Override
  protected byte[] decryptWithZ(
      JWEHeader header, byte[] aad, SecretKey z, Base64URL encryptedKey,
      Base64URL iv, Base64URL cipherText, Base64URL tag, int maxLength) throws JOSEException {
    return inSoftware.finish(header, aad, z, encryptedKey, iv, cipherText, tag, maxLength);
  }

  /** A decrypter for the steps after the agreement. It never uses the private key. */
  private final class InSoftware extends ECDHDecrypter {
    InSoftware(ECPrivateKey privateKey) throws JOSEException {
      super(privateKey);
    }

    /** Returns the providers that the caller has named, but not the HSM for the key wrap. */
    @Override
    public JWEJCAContext getJCAContext() {
      JWEJCAContext named = HsmEcdhDecrypter.this.getJCAContext();
      return new JWEJCAContext(
          named.getProvider(), null, named.getContentEncryptionProvider(),
          named.getMACProvider(), named.getSecureRandom());
    }

    byte[] finish(
        JWEHeader header, byte[] aad, SecretKey z, Base64URL encryptedKey,
        Base64URL iv, Base64URL cipherText, Base64URL tag, int maxLength) throws JOSEException {
      return decryptWithZ(header, aad, z, encryptedKey, iv, cipherText, tag, maxLength);
    }
  }
}
