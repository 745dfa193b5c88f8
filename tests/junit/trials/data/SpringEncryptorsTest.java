import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.security.KeyPair;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.security.crypto.encrypt.AesBytesEncryptor;
import org.springframework.security.crypto.encrypt.AesCbcBytesEncryptor;
import org.springframework.security.crypto.encrypt.AesGcmBytesEncryptor;
import org.springframework.security.crypto.encrypt.BytesEncryptor;
import org.springframework.security.crypto.encrypt.KeyStoreKeyFactory;
import org.springframework.security.crypto.encrypt.RsaSecretEncryptor;

/** Encrypts as the Javadoc of {@code org.springframework.security.crypto.encrypt} shows. */
class SpringEncryptorsTest {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);

  private final char[] password = Application.PASSWORD;
  private final Resource file = new FileSystemResource(System.getProperty("hsmbridge.keystore"));

  @Test
  void encryptsWithGcm() throws Exception {
    assertUsesHsm(AesGcmBytesEncryptor.withSecretKey(Application.secretKey("aes")).build());
  }

  @Test
  void encryptsWithCbc() throws Exception {
    assertUsesHsm(AesCbcBytesEncryptor.withSecretKey(Application.secretKey("aes")).build());
  }

  @Test
  @SuppressWarnings("deprecation")
  void encryptsWithTheOlderClass() throws Exception {
    var gcm = AesBytesEncryptor.CipherAlgorithm.GCM;
    assertUsesHsm(new AesBytesEncryptor(Application.secretKey("aes"), null, gcm));
  }

  @Test
  void decryptsWithRsa() throws Exception {
    KeyPair pair = pair();
    assertOpens(new RsaSecretEncryptor(pair.getPublic()), new RsaSecretEncryptor(pair));
    Application.assertHsmDid("decrypt", "rsa");
  }

  private KeyPair pair() {
    return new KeyStoreKeyFactory(file, password, "CloudHSM").getKeyPair("rsa");
  }

  private static void assertUsesHsm(BytesEncryptor encryptor) {
    assertOpens(encryptor, encryptor);
    Application.assertHsmDid("encrypt", "aes");
  }

  private static void assertOpens(BytesEncryptor sender, BytesEncryptor receiver) {
    assertArrayEquals(CONTENT, receiver.decrypt(sender.encrypt(CONTENT)));
  }
}
