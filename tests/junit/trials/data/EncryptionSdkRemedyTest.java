import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.amazonaws.encryptionsdk.AwsCrypto;
import com.amazonaws.encryptionsdk.CryptoAlgorithm;
import com.amazonaws.encryptionsdk.DataKey;
import com.amazonaws.encryptionsdk.exception.CannotUnwrapDataKeyException;
import com.amazonaws.encryptionsdk.jce.JceMasterKey;
import com.amazonaws.encryptionsdk.multi.MultipleProviderFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.cryptography.materialproviders.MaterialProviders;
import software.amazon.cryptography.materialproviders.model.CreateDefaultCryptographicMaterialsManagerInput;
import software.amazon.cryptography.materialproviders.model.CreateRequiredEncryptionContextCMMInput;
import software.amazon.cryptography.materialproviders.model.MaterialProvidersConfig;

/** Compares {@code HsmMasterKey} with the SDK's master key and keyring, and a key in software. */
class EncryptionSdkRemedyTest extends WithKnownAes {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);
  private static final Map<String, String> CONTEXT = Map.of("tenant", "a", "purpose", "Gebühr");
  private static final CryptoAlgorithm UNSIGNED =
      CryptoAlgorithm.ALG_AES_256_GCM_HKDF_SHA512_COMMIT_KEY;

  private final AwsCrypto crypto = AwsCrypto.standard();
  private final JceMasterKey stock = stock(inSoftware, "vault");
  private JceMasterKey remedy;

  @BeforeEach
  void makeRemedy() {
    remedy = new HsmMasterKey(inHsm, "CloudHSM", "vault");
  }

  @Test
  void exchangesMessagesWithJceMasterKey() {
    for (Map<String, String> context : List.of(CONTEXT, Map.<String, String>of())) {
      byte[] ours = crypto.encryptData(remedy, CONTENT, context).getResult();
      byte[] theirs = crypto.encryptData(stock, CONTENT, context).getResult();
      assertArrayEquals(CONTENT, crypto.decryptData(stock, ours).getResult());
      assertArrayEquals(CONTENT, crypto.decryptData(remedy, theirs).getResult());
    }
    Application.assertHsmDid("encrypt", "known-aes");
    Application.assertHsmDid("decrypt", "known-aes");
  }

  @Test
  void exchangesMessagesWithARawKeyring() {
    var keyring = EncryptionSdkTest.rawKeyring(inSoftware);
    byte[] ours = crypto.encryptData(remedy, CONTENT, CONTEXT).getResult();
    byte[] theirs = crypto.encryptData(keyring, CONTENT, CONTEXT).getResult();

    assertArrayEquals(CONTENT, crypto.decryptData(keyring, ours).getResult());
    assertArrayEquals(CONTENT, crypto.decryptData(remedy, theirs).getResult());
  }

  @Test
  void cannotReadAMessageThatLeavesOutItsRequiredContext() {
    var providers =
        MaterialProviders.builder()
            .MaterialProvidersConfig(MaterialProvidersConfig.builder().build())
            .build();
    var keyring = EncryptionSdkTest.rawKeyring(inSoftware);
    var usual = CreateDefaultCryptographicMaterialsManagerInput.builder().keyring(keyring).build();
    var required =
        CreateRequiredEncryptionContextCMMInput.builder()
            .underlyingCMM(providers.CreateDefaultCryptographicMaterialsManager(usual))
            .requiredEncryptionContextKeys(List.of("tenant"));
    var manager = providers.CreateRequiredEncryptionContextCMM(required.build());

    byte[] message = crypto.encryptData(manager, CONTENT, CONTEXT).getResult();
    assertArrayEquals(CONTENT, crypto.decryptData(manager, message, CONTEXT).getResult());
    assertThrows(CannotUnwrapDataKeyException.class, () -> crypto.decryptData(remedy, message));
  }

  @Test
  void isOneOfSeveralKeys() {
    JceMasterKey other = stock(randomKey(), "escrow");
    var both = MultipleProviderFactory.buildMultiProvider(other, remedy);

    byte[] message = crypto.encryptData(both, CONTENT, CONTEXT).getResult();
    assertArrayEquals(CONTENT, crypto.decryptData(stock, message).getResult());
    byte[] older = crypto.encryptData(other, CONTENT, CONTEXT).getResult();
    assertArrayEquals(CONTENT, crypto.decryptData(both, older).getResult());
  }

  @Test
  void refusesAnotherContextOrKeyAndLeavesNoKey() throws Exception {
    var ofAnother = List.of(stock(randomKey(), "vault").generateDataKey(UNSIGNED, CONTEXT));
    Load.assertLeavesNoKey(
        i -> {
          var keys = List.of(remedy.generateDataKey(UNSIGNED, CONTEXT));
          for (JceMasterKey reader : List.of(stock, remedy)) {
            SecretKey read = reader.decryptDataKey(UNSIGNED, keys, CONTEXT).getKey();
            assertEquals(keys.get(0).getKey(), read);
            assertRefuses(reader, i % 2 == 0 ? keys : ofAnother, i % 2 == 0 ? Map.of() : CONTEXT);
          }
        });
  }

  @Test
  void anotherProviderGetsANewIv() throws Exception {
    var swapped = new HsmMasterKey(inSoftware, "CloudHSM", "vault");
    var first = withSwappedProvider(() -> swapped.generateDataKey(UNSIGNED, CONTEXT));
    var second = withSwappedProvider(() -> swapped.generateDataKey(UNSIGNED, CONTEXT));

    assertFalse(Arrays.equals(first.getProviderInformation(), second.getProviderInformation()));
    assertEquals(first.getKey(), stock.decryptDataKey(UNSIGNED, List.of(first), CONTEXT).getKey());
  }

  @Test
  void refusesCloudHsmAsTheFirstProvider() {
    assertRefusesHsmFirst("Register it last", () -> new HsmMasterKey(inHsm, "CloudHSM", "vault"));
  }

  @Test
  void showsAnOutage() {
    byte[] message = crypto.encryptData(remedy, CONTENT, CONTEXT).getResult();

    Failures.assertShowsOutage("decrypt", () -> crypto.decryptData(remedy, message));
  }

  private static void assertRefuses(
      JceMasterKey reader, List<DataKey<JceMasterKey>> keys, Map<String, String> context) {
    assertThrows(
        CannotUnwrapDataKeyException.class, () -> reader.decryptDataKey(UNSIGNED, keys, context));
  }

  private static JceMasterKey stock(SecretKey key, String name) {
    return JceMasterKey.getInstance(key, "CloudHSM", name, "AES/GCM/NoPadding");
  }
}
