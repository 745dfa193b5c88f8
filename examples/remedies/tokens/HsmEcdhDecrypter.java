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
 * Replaces Nimbus's {@code ECDHDecrypter}, for ECDH-ES alone or with A128KW, A192KW or A256KW, on
 * P-256, P-384 and P-521. The HSM does only the key agreement. Nimbus still refuses a sender's
 * point that is not on the curve.
 *
 * <pre>{@code
 * jwt.decrypt(new HsmEcdhDecrypter(privateKey));
 * }</pre>
 *
 * <p><b>Symptom:</b> Decryption fails with {@code ECDH without a KDF is off}.
 *
 * <p><b>Reason:</b> Nimbus derives the token's key itself, so it needs the shared secret. Naming
 * the provider is not enough, because Nimbus then gives the HSM the AES key wrap too.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The client needs {@code configure-jce --enable-ecdh-without-kdf}, and the key needs
 *       {@code derive=true}. Each token's shared secret is then in the JVM's memory, as with a key
 *       in software. The setting allows that for every key of the client that has
 *       {@code derive=true}.
 *   <li>It needs Nimbus 10.10 or newer. For an older one, delete the parameters {@code options} and
 *       {@code maxLength}, and the import of {@code JWEDecrypterOption}.
 * </ul>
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
