import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.util.Arrays;
import java.util.List;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.FileSystemResource;
import org.springframework.security.crypto.encrypt.AesBytesEncryptor;
import org.springframework.security.crypto.encrypt.BytesEncryptor;
import org.springframework.security.crypto.encrypt.KeyStoreKeyFactory;
import org.springframework.security.crypto.encrypt.RsaAlgorithm;
import org.springframework.security.crypto.encrypt.RsaSecretEncryptor;

/** Compares {@code DataKeys} and {@code OaepEncryptors} with Spring and keys in software. */
class SpringRemedyTest extends WithKnownAes {

  private static final String TEXT = "an invoice".repeat(2_000);
  private static final byte[] CONTENT = TEXT.getBytes(UTF_8);
  private static final String SALT = "5a17";

  private final SecretKey dataKey = randomKey();

  @Test
  void aDataKeyReadsWhatItEncryptedBeforeItWasSealed() throws Exception {
    byte[] ciphertext = encryptorOf(dataKey).encrypt(CONTENT);
    byte[] stored = DataKeys.seal(inHsm, "invoices", dataKey);

    SecretKey opened = DataKeys.open(inHsm, "invoices", stored);
    assertEquals(dataKey, opened);
    assertArrayEquals(CONTENT, encryptorOf(opened).decrypt(ciphertext));
    Application.assertHsmDid("encrypt", "known-aes");
    Application.assertHsmDid("decrypt", "known-aes");
  }

  @Test
  void aChangedOrReplacedDataKeyIsRefusedAndLeavesNoKey() throws Exception {
    byte[] stored = DataKeys.seal(inHsm, "invoices", dataKey);
    List<byte[]> refused =
        List.of(
            changed(stored, 0),
            changed(stored, 20),
            Arrays.copyOf(stored, 11),
            DataKeys.seal(inHsm, "letters", dataKey),
            DataKeys.seal(Application.secretKey("aes"), "invoices", dataKey));

    Load.assertLeavesNoKey(
        i -> {
          byte[] good = DataKeys.seal(inHsm, "invoices", dataKey);
          assertEquals(dataKey, DataKeys.open(inHsm, "invoices", good));
          byte[] bad = refused.get(i % refused.size());
          assertThrows(GeneralSecurityException.class, () -> DataKeys.open(inHsm, "invoices", bad));
        });
  }

  @Test
  void anotherProviderSealsWithANewIv() throws Exception {
    byte[] first = withSwappedProvider(() -> DataKeys.seal(inSoftware, "invoices", dataKey));
    byte[] second = withSwappedProvider(() -> DataKeys.seal(inSoftware, "invoices", dataKey));

    assertFalse(Arrays.equals(first, second));
    assertEquals(dataKey, DataKeys.open(inHsm, "invoices", first));
  }

  @Test
  void rsaHasSpringsFormatAndLeavesNoKey() throws Exception {
    KeyPair pair = pairInHsm();
    var key = Application.inSoftware("known-rsa").getKey("known-rsa", Application.PASSWORD);
    var twin = new KeyPair(pair.getPublic(), (PrivateKey) key);
    var stock = new RsaSecretEncryptor(twin, RsaAlgorithm.OAEP, SALT, true);
    RsaSecretEncryptor remedy = OaepEncryptors.of(pair, SALT);
    RsaSecretEncryptor sender = OaepEncryptors.of(new KeyPair(pair.getPublic(), null), SALT);

    assertEquals(TEXT, stock.decrypt(remedy.encrypt(TEXT)));
    assertEquals(TEXT, remedy.decrypt(sender.encrypt(TEXT)));

    byte[] ciphertext = stock.encrypt(CONTENT);
    byte[] withChangedKey = changed(ciphertext, 99);
    Load.assertLeavesNoKey(
        i -> {
          assertArrayEquals(CONTENT, remedy.decrypt(ciphertext));
          assertThrows(IllegalStateException.class, () -> remedy.decrypt(withChangedKey));
        });
    Application.assertHsmDid("decrypt", "known-rsa");
  }

  @Test
  void rsaRefusesChangedContentWhichCbcAdmits() throws Exception {
    RsaSecretEncryptor remedy = OaepEncryptors.of(pairInHsm(), SALT);
    byte[] changed = changed(remedy.encrypt(CONTENT), 9_000);
    assertThrows(IllegalStateException.class, () -> remedy.decrypt(changed));

    var cbc = new RsaSecretEncryptor(pairInHsm(), RsaAlgorithm.OAEP, SALT);
    byte[] old = cbc.encrypt(CONTENT);
    assertArrayEquals(CONTENT, cbc.decrypt(old));
    assertFalse(Arrays.equals(CONTENT, cbc.decrypt(changed(old, 9_000))));
    assertThrows(IllegalStateException.class, () -> remedy.decrypt(old));
  }

  @Test
  void bothRefuseCloudHsmAsTheFirstProvider() throws Exception {
    byte[] stored = DataKeys.seal(inHsm, "invoices", dataKey);
    KeyPair pair = pairInHsm();

    assertRefusesHsmFirst("Register it last", () -> DataKeys.open(inHsm, "invoices", stored));
    assertRefusesHsmFirst("Register it last", () -> OaepEncryptors.of(pair, SALT));
  }

  @Test
  void anOutageIsNoDamagedDataKey() throws Exception {
    byte[] stored = DataKeys.seal(inHsm, "invoices", dataKey);

    Failures.assertShowsOutage("decrypt", () -> DataKeys.open(inHsm, "invoices", stored));
  }

  private static KeyPair pairInHsm() {
    var file = new FileSystemResource(System.getProperty("hsmbridge.keystore"));
    return new KeyStoreKeyFactory(file, Application.PASSWORD, "CloudHSM").getKeyPair("known-rsa");
  }

  /** Returns the one AES encryptor that each version of Spring has. */
  @SuppressWarnings("deprecation")
  private static BytesEncryptor encryptorOf(SecretKey key) {
    return new AesBytesEncryptor(key, null, AesBytesEncryptor.CipherAlgorithm.GCM);
  }
}
