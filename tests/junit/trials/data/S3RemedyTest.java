import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static software.amazon.encryption.s3.CommitmentPolicy.FORBID_ENCRYPT_ALLOW_DECRYPT;
import static software.amazon.encryption.s3.algorithms.AlgorithmSuite.ALG_AES_256_GCM_HKDF_SHA512_COMMIT_KEY;
import static software.amazon.encryption.s3.algorithms.AlgorithmSuite.ALG_AES_256_GCM_IV12_TAG16_NO_KDF;

import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.encryption.s3.S3EncryptionClientException;
import software.amazon.encryption.s3.algorithms.AlgorithmSuite;
import software.amazon.encryption.s3.materials.AesKeyMaterial;
import software.amazon.encryption.s3.materials.AesKeyring;
import software.amazon.encryption.s3.materials.DecryptionMaterials;
import software.amazon.encryption.s3.materials.EncryptedDataKey;
import software.amazon.encryption.s3.materials.EncryptionMaterials;
import software.amazon.encryption.s3.materials.Keyring;
import software.amazon.encryption.s3.materials.MaterialsDescription;
import software.amazon.encryption.s3.materials.PartialRsaKeyPair;
import software.amazon.encryption.s3.materials.RsaKeyMaterial;
import software.amazon.encryption.s3.materials.RsaKeyring;

/** Compares the keyrings for the HSM with the client's own, and keys in software. */
class S3RemedyTest extends WithKnownAes {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);
  private static final AlgorithmSuite COMMITTING = ALG_AES_256_GCM_HKDF_SHA512_COMMIT_KEY;
  private static final AlgorithmSuite OLDER = ALG_AES_256_GCM_IV12_TAG16_NO_KDF;

  private record Twins(Keyring stock, Keyring remedy) {}

  private static Bucket bucket;

  private PartialRsaKeyPair pairInHsm;
  private PartialRsaKeyPair pairInSoftware;
  private SecretKey newKey;
  private PartialRsaKeyPair newPair;
  private Twins aes;
  private Twins rsa;

  @BeforeAll
  static void start() throws Exception {
    bucket = new Bucket();
  }

  @AfterAll
  static void stop() {
    bucket.close();
  }

  @BeforeEach
  void makeKeyrings() throws Exception {
    PublicKey publicKey = Application.certificate("known-rsa").getPublicKey();
    var twin = Application.inSoftware("known-rsa").getKey("known-rsa", Application.PASSWORD);
    pairInSoftware = new PartialRsaKeyPair((PrivateKey) twin, publicKey);
    pairInHsm = new PartialRsaKeyPair(Application.privateKey("known-rsa"), publicKey);
    newKey = Application.secretKey("aes");
    newPair = new PartialRsaKeyPair(Application.privateKey("rsa"), null);
    aes =
        new Twins(
            AesKeyring.builder().wrappingKey(inSoftware).build(),
            HsmAesKeyring.builder().wrappingKey(inHsm).build());
    rsa =
        new Twins(
            RsaKeyring.builder().wrappingKeyPair(pairInSoftware).build(),
            HsmRsaKeyring.builder().wrappingKeyPair(pairInHsm).build());
  }

  @Test
  void exchangesObjectsWithAes() {
    assertExchanges(aes, S3RemedyTest::client);
    assertExchanges(aes, S3RemedyTest::clientWithoutCommitment);
    Application.assertHsmDid("encrypt", "known-aes");
    Application.assertHsmDid("decrypt", "known-aes");
  }

  @Test
  void exchangesObjectsWithRsa() {
    assertExchanges(rsa, S3RemedyTest::client);
    assertExchanges(rsa, S3RemedyTest::clientWithoutCommitment);
    Application.assertHsmDid("decrypt", "known-rsa");
  }

  @Test
  void readsARange() {
    var range = GetObjectRequest.builder().bucket(Bucket.NAME).key("long").range("bytes=100-199");
    for (Twins twins : List.of(aes, rsa)) {
      Bucket.put(client(twins.stock()), "long", CONTENT);
      var s3 = bucket.client().keyring(twins.remedy()).enableLegacyUnauthenticatedModes(true);
      byte[] read = s3.build().getObjectAsBytes(range.build()).asByteArray();
      assertArrayEquals(Arrays.copyOfRange(CONTENT, 100, 200), read);
    }
  }

  @Test
  void findsAnOlderKeyByItsDescription() {
    var old = MaterialsDescription.builder().put("year", "2025").build();
    var oldAes = HsmAesKeyring.builder().wrappingKey(inHsm).materialsDescription(old);
    var oldRsa = HsmRsaKeyring.builder().wrappingKeyPair(pairInHsm).materialsDescription(old);
    Bucket.put(client(oldAes.build()), "aes", CONTENT);
    Bucket.put(client(oldRsa.build()), "rsa", CONTENT);

    var newAes = HsmAesKeyring.builder().wrappingKey(newKey);
    newAes.additionalDecryptionKeyMaterial(Map.of(old, new AesKeyMaterial(old, inHsm)));
    assertArrayEquals(CONTENT, Bucket.get(client(newAes.build()), "aes"));

    var newRsa = HsmRsaKeyring.builder().wrappingKeyPair(newPair);
    newRsa.additionalDecryptionKeyMaterial(Map.of(old, new RsaKeyMaterial(old, pairInHsm)));
    assertArrayEquals(CONTENT, Bucket.get(client(newRsa.build()), "rsa"));
  }

  @Test
  void findsAnOlderKeyInSoftware() {
    var old = MaterialsDescription.builder().put("year", "2025").build();
    var oldAes = AesKeyring.builder().wrappingKey(inSoftware).materialsDescription(old);
    var oldRsa = RsaKeyring.builder().wrappingKeyPair(pairInSoftware).materialsDescription(old);
    Bucket.put(client(oldAes.build()), "aes", CONTENT);
    Bucket.put(client(oldRsa.build()), "rsa", CONTENT);

    var newAes = HsmAesKeyring.builder().wrappingKey(newKey);
    newAes.additionalDecryptionKeyMaterial(Map.of(old, new AesKeyMaterial(old, inSoftware)));
    assertArrayEquals(CONTENT, Bucket.get(client(newAes.build()), "aes"));

    var newRsa = HsmRsaKeyring.builder().wrappingKeyPair(newPair);
    newRsa.additionalDecryptionKeyMaterial(Map.of(old, new RsaKeyMaterial(old, pairInSoftware)));
    assertArrayEquals(CONTENT, Bucket.get(client(newRsa.build()), "rsa"));
  }

  @Test
  void rsaEncryptsWithTheClientsProvider() {
    var materials = encrypt(rsa.stock(), COMMITTING).toBuilder().encryptedDataKeys(List.of());
    for (Keyring keyring : List.of(rsa.stock(), rsa.remedy())) {
      var withRsa = materials.cryptoProvider(Envelopes.BC).build();
      EncryptedDataKey stored = keyring.onEncrypt(withRsa).encryptedDataKeys().get(0);
      assertArrayEquals(withRsa.plaintextDataKey(), decrypt(rsa.remedy(), stored));

      var withoutRsa = materials.cryptoProvider(Security.getProvider("SUN")).build();
      assertThrows(S3EncryptionClientException.class, () -> keyring.onEncrypt(withoutRsa));
    }
  }

  @Test
  void rsaRefusesWhatIsNoDataKey() throws Exception {
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "SunJCE");
    cipher.init(Cipher.ENCRYPT_MODE, pairInSoftware.getPublicKey());
    String ofEightBytes = "\u0008" + "k".repeat(8) + "115";
    String withoutName = "\u0020" + "k".repeat(32);

    for (String plain : List.of("", ofEightBytes, withoutName)) {
      EncryptedDataKey bad = stored("RSA-OAEP-SHA1", cipher.doFinal(plain.getBytes(UTF_8)));
      assertThrows(RuntimeException.class, () -> decrypt(rsa.stock(), bad));
      assertThrows(S3EncryptionClientException.class, () -> decrypt(rsa.remedy(), bad));
    }
  }

  @Test
  void refusesTheSameDataKeysAndLeavesNoKey() throws Exception {
    Load.assertLeavesNoKey(
        i -> {
          Twins twins = i % 2 == 0 ? aes : rsa;
          EncryptionMaterials made = encrypt(twins.remedy(), COMMITTING);
          EncryptedDataKey good = made.encryptedDataKeys().get(0);
          byte[] bytes = good.encryptedDatakey();
          List<EncryptedDataKey> refused =
              List.of(
                  stored(good.keyProviderInfo(), changed(bytes, 20)),
                  stored(good.keyProviderInfo(), Arrays.copyOf(bytes, 11)),
                  stored("AESWrap", bytes),
                  stored("RSA", bytes),
                  encrypt(twins.stock(), OLDER).encryptedDataKeys().get(0));

          EncryptedDataKey bad = refused.get(i % refused.size());
          assertArrayEquals(made.plaintextDataKey(), decrypt(twins.remedy(), good));
          assertThrows(RuntimeException.class, () -> decrypt(twins.stock(), bad));
          assertThrows(S3EncryptionClientException.class, () -> decrypt(twins.remedy(), bad));
        });
  }

  @Test
  void anotherProviderGetsANewIv() throws Exception {
    Keyring swapped = HsmAesKeyring.builder().wrappingKey(inSoftware).build();
    var first = withSwappedProvider(() -> encrypt(swapped, COMMITTING));
    var second = withSwappedProvider(() -> encrypt(swapped, COMMITTING));

    EncryptedDataKey stored = first.encryptedDataKeys().get(0);
    byte[] other = second.encryptedDataKeys().get(0).encryptedDatakey();
    assertFalse(Arrays.equals(stored.encryptedDatakey(), 0, 12, other, 0, 12));
    assertArrayEquals(first.plaintextDataKey(), decrypt(aes.stock(), stored));
  }

  @Test
  void refusesCloudHsmForTheContent() {
    String words = "CloudHSM must not get the content";
    for (Twins twins : List.of(aes, rsa)) {
      Bucket.put(client(twins.stock()), "theirs", CONTENT);

      S3Client named =
          bucket.client().keyring(twins.remedy()).cryptoProvider(Application.HSM).build();
      assertRefuses(words, () -> Bucket.put(named, "ours", CONTENT));
      assertRefuses(words, () -> Bucket.get(named, "theirs"));

      S3Client unnamed = client(twins.remedy());
      assertRefusesHsmFirst(words, () -> Bucket.put(unnamed, "ours", CONTENT));
      assertRefusesHsmFirst(words, () -> Bucket.get(unnamed, "theirs"));
    }
  }

  @Test
  void rsaDoesNotTellAWrongPaddingFromAWrongContent() {
    EncryptedDataKey wrongContent = encrypt(rsa.stock(), OLDER).encryptedDataKeys().get(0);
    byte[] bytes = wrongContent.encryptedDatakey();

    for (byte[] bad : List.of(bytes, changed(bytes, 20), Arrays.copyOf(bytes, 11))) {
      assertRefuses(
          "The data key is damaged", () -> decrypt(rsa.remedy(), stored("RSA-OAEP-SHA1", bad)));
    }
  }

  @Test
  void showsAnOutage() {
    for (Twins twins : List.of(aes, rsa)) {
      Bucket.put(client(twins.stock()), "theirs", CONTENT);

      Failures.assertShowsOutage("decrypt", () -> Bucket.get(client(twins.remedy()), "theirs"));
    }
  }

  private static void assertExchanges(Twins twins, Function<Keyring, S3Client> clientOf) {
    S3Client stock = clientOf.apply(twins.stock());
    S3Client remedy = clientOf.apply(twins.remedy());
    Bucket.put(stock, "theirs", CONTENT);
    Bucket.put(remedy, "ours", CONTENT);

    assertArrayEquals(CONTENT, Bucket.get(remedy, "theirs"));
    assertArrayEquals(CONTENT, Bucket.get(stock, "ours"));
    assertEquals(bucket.metadata("theirs").keySet(), bucket.metadata("ours").keySet());
  }

  private static S3Client client(Keyring keyring) {
    return bucket.client().keyring(keyring).build();
  }

  /** Returns a client that writes the format of version 3. */
  private static S3Client clientWithoutCommitment(Keyring keyring) {
    var builder = bucket.client().keyring(keyring).encryptionAlgorithm(OLDER);
    return builder.commitmentPolicy(FORBID_ENCRYPT_ALLOW_DECRYPT).build();
  }

  private static EncryptionMaterials encrypt(Keyring keyring, AlgorithmSuite suite) {
    var materials = EncryptionMaterials.builder().s3Request(PutObjectRequest.builder().build());
    return keyring.onEncrypt(materials.algorithmSuite(suite).build());
  }

  private static byte[] decrypt(Keyring keyring, EncryptedDataKey key) {
    var materials = DecryptionMaterials.builder().algorithmSuite(COMMITTING).build();
    return keyring.onDecrypt(materials, List.of(key)).plaintextDataKey();
  }

  private static EncryptedDataKey stored(String algorithm, byte[] bytes) {
    var key = EncryptedDataKey.builder().keyProviderId("S3Keyring").keyProviderInfo(algorithm);
    return key.encryptedDataKey(bytes).build();
  }
}
