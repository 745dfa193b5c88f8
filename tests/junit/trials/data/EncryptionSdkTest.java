import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import com.amazonaws.encryptionsdk.AwsCrypto;
import com.amazonaws.encryptionsdk.jce.JceMasterKey;
import java.nio.ByteBuffer;
import java.security.PrivateKey;
import java.security.PublicKey;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.Test;
import software.amazon.cryptography.materialproviders.IKeyring;
import software.amazon.cryptography.materialproviders.MaterialProviders;
import software.amazon.cryptography.materialproviders.model.AesWrappingAlg;
import software.amazon.cryptography.materialproviders.model.CreateRawAesKeyringInput;
import software.amazon.cryptography.materialproviders.model.MaterialProvidersConfig;

/**
 * Encrypts as the AWS Encryption SDK shows in the Javadoc of {@code JceMasterKey}, and under "Raw
 * AES keyrings" in its developer guide.
 */
class EncryptionSdkTest {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);

  private final AwsCrypto crypto = AwsCrypto.standard();

  @Test
  void encryptsWithAes() throws Exception {
    SecretKey key = Application.secretKey("aes");
    var masterKey = JceMasterKey.getInstance(key, "CloudHSM", "vault", "AES/GCM/NoPadding");

    assertArrayEquals(CONTENT, open(masterKey, seal(masterKey)));
    Application.assertHsmDid("decrypt", "aes");
  }

  @Test
  void encryptsWithRawKeyring() throws Exception {
    IKeyring keyring = rawKeyring(Application.secretKey("aes"));

    byte[] message = crypto.encryptData(keyring, CONTENT).getResult();
    assertArrayEquals(CONTENT, crypto.decryptData(keyring, message).getResult());
    Application.assertHsmDid("decrypt", "aes");
  }

  @Test
  void encryptsWithRsa() throws Exception {
    PublicKey publicKey = Application.certificate("rsa").getPublicKey();
    PrivateKey privateKey = Application.privateKey("rsa");
    String oaep = "RSA/ECB/OAEPWithSHA-256AndMGF1Padding";
    var masterKey = JceMasterKey.getInstance(publicKey, privateKey, "CloudHSM", "vault", oaep);

    // The JDK encrypts with the certificate's key, and the HSM with its own.
    var ofHsm = (PublicKey) Application.keyStore().getKey("rsa:Public", null);
    var sender = JceMasterKey.getInstance(ofHsm, null, "CloudHSM", "vault", oaep);
    for (int i = 0; i < 60; i++) {
      assertArrayEquals(CONTENT, open(masterKey, seal(masterKey)));
      assertArrayEquals(CONTENT, open(masterKey, seal(sender)));
    }
    Application.assertHsmDid("decrypt", "rsa");
  }

  static IKeyring rawKeyring(SecretKey key) {
    var input =
        CreateRawAesKeyringInput.builder()
            .keyNamespace("CloudHSM")
            .keyName("vault")
            .wrappingAlg(AesWrappingAlg.ALG_AES256_GCM_IV12_TAG16)
            .wrappingKey(ByteBuffer.wrap(key.getEncoded()));
    var config = MaterialProvidersConfig.builder().build();
    var providers = MaterialProviders.builder().MaterialProvidersConfig(config).build();
    return providers.CreateRawAesKeyring(input.build());
  }

  private byte[] seal(JceMasterKey key) {
    return crypto.encryptData(key, CONTENT).getResult();
  }

  private byte[] open(JceMasterKey key, byte[] message) {
    return crypto.decryptData(key, message).getResult();
  }
}
