import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;

/** Stores an object as the Javadoc of {@code S3EncryptionClient.Builder} describes. */
class S3Test {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);

  private static Bucket bucket;

  @BeforeAll
  static void start() throws Exception {
    bucket = new Bucket();
  }

  @AfterAll
  static void stop() {
    bucket.close();
  }

  @Test
  void storesWithAes() throws Exception {
    SecretKey key = Application.secretKey("aes");
    assertStores(bucket.client().aesKey(key).build());
    Application.assertHsmDid("decrypt", "aes");
  }

  @Test
  void storesWithRsa() throws Exception {
    PublicKey publicKey = Application.certificate("rsa").getPublicKey();
    PrivateKey privateKey = Application.privateKey("rsa");
    assertStores(bucket.client().rsaKeyPair(new KeyPair(publicKey, privateKey)).build());
    Application.assertHsmDid("unwrap", "rsa");
  }

  private static void assertStores(S3Client s3) {
    Bucket.put(s3, "invoice", CONTENT);
    assertArrayEquals(CONTENT, Bucket.get(s3, "invoice"));
  }
}
