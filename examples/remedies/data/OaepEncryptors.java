import java.security.KeyPair;
import java.security.Security;
import org.springframework.security.crypto.encrypt.RsaAlgorithm;
import org.springframework.security.crypto.encrypt.RsaSecretEncryptor;

/**
 * Replaces Spring Security's {@code new RsaSecretEncryptor(pair)} with one for OAEP and AES-GCM.
 * Use it also wherever the data are encrypted.
 *
 * <pre>{@code
 * KeyPair pair = new KeyStoreKeyFactory(file, password, "CloudHSM").getKeyPair("rsa");
 * TextEncryptor encryptor = OaepEncryptors.of(pair, salt);
 * }</pre>
 *
 * <p><b>Symptom:</b> Decryption fails with
 * {@code This HSM is in FIPS mode, which does not allow RSA_PKCS to decrypt}.
 *
 * <p><b>Reason:</b> By default, Spring pads with PKCS#1 v1.5, and asks for the cipher {@code RSA},
 * a name that AWS does not list. Its default for the data, AES-CBC, does not notice changes.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li><b>This changes the format</b>, and refuses the old one. Decrypt stored data once with the
 *       encryptor that wrote them, and encrypt them again. For the default padding, do that while
 *       you still have the key in software. A fallback to the old encryptor would admit changed
 *       data again.
 *   <li>Spring's OAEP always uses SHA-1. Anybody with the public key can make a valid ciphertext,
 *       so it proves no sender.
 *   <li>The private key needs {@code decrypt=true}. Each data key is in the JVM's memory.
 *   <li>It refuses to work if CloudHSM comes before the other providers of AES, because the JDK
 *       then offers it the data keys, and AWS's provider may take them into the HSM.
 *   <li>Under Spring Boot 3.2, add {@code spring-security-rsa}, and import the two classes from
 *       {@code org.springframework.security.rsa.crypto}.
 * </ul>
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
    refuseHsmAsFirstProvider();

    boolean gcm = true;
    return new RsaSecretEncryptor(pair, RsaAlgorithm.OAEP, salt, gcm);
  }

  private static void refuseHsmAsFirstProvider() {
    if (Security.getProviders("KeyGenerator.AES")[0].getName().equals("CloudHSM")) {
      throw new IllegalStateException(
          "CloudHSM is the first provider of AES, so it may get the data too. Register it last");
    }
  }
}
