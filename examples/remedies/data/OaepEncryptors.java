import java.security.KeyPair;
import org.springframework.security.crypto.encrypt.RsaAlgorithm;
import org.springframework.security.crypto.encrypt.RsaSecretEncryptor;

/**
 * Replaces {@code new RsaSecretEncryptor(pair)}, whose padding an HSM in FIPS mode refuses, and
 * whose AES-CBC does not notice changed data. It cannot read the ciphertexts of that encryptor.
 *
 * <pre>{@code
 * KeyPair pair = new KeyStoreKeyFactory(file, password, "CloudHSM").getKeyPair("rsa");
 * TextEncryptor encryptor = OaepEncryptors.of(pair, salt);
 * }</pre>
 */
public final class OaepEncryptors {
  private OaepEncryptors() {}

  /**
   * Returns an encryptor with OAEP and AES-GCM, which threads can share.
   *
   * @param pair its private key may be null in a program that only encrypts
   * @param salt no secret, but the same wherever the data are encrypted or decrypted
   */
  public static RsaSecretEncryptor of(KeyPair pair, String salt) {
    boolean gcm = true;
    return new RsaSecretEncryptor(pair, RsaAlgorithm.OAEP, salt, gcm);
  }
}
