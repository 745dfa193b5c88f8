import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.crypto.tink.Aead;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.TinkProtoKeysetFormat;
import com.google.crypto.tink.aead.AeadConfig;
import com.google.crypto.tink.aead.AesGcmKey;
import com.google.crypto.tink.aead.AesGcmParameters;
import com.google.crypto.tink.aead.KmsEnvelopeAead;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import com.google.crypto.tink.util.SecretBytes;
import io.hsmbridge.junit.AcceptFinding;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Uses a key outside Tink as https://developers.google.com/tink/generate-encrypted-keyset and the
 * Javadoc of {@code KmsEnvelopeAead} show. Tink's own AES-GCM with the same value checks it.
 */
class TinkRemedyTest extends WithKnownAes {

  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);
  private static final byte[] CONTEXT = "invoices".getBytes(UTF_8);

  private Aead stock;

  @BeforeEach
  void makeTinksOwn() throws Exception {
    AeadConfig.register();
    stock = aeadOf(inSoftware);
  }

  @Test
  void encryptsEnvelopes() throws Exception {
    Aead aead = KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, new HsmAead(inHsm));
    Aead peer = KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, stock);

    Load.assertLeavesNoKey(
        i -> {
          assertArrayEquals(CONTENT, peer.decrypt(aead.encrypt(CONTENT, CONTEXT), CONTEXT));
          assertArrayEquals(CONTENT, aead.decrypt(peer.encrypt(CONTENT, CONTEXT), CONTEXT));
        });
    Application.assertHsmDid("encrypt", "known-aes");
    Application.assertHsmDid("decrypt", "known-aes");
  }

  @Test
  void encryptsKeyset() throws Exception {
    var config = RegistryConfiguration.get();
    KeysetHandle keyset = KeysetHandle.generateNew(PredefinedAeadParameters.AES256_GCM, config);
    Aead hsm = new HsmAead(inHsm);
    byte[] stored = TinkProtoKeysetFormat.serializeEncryptedKeyset(keyset, hsm, CONTEXT, config);

    byte[] ciphertext = aeadOf(keyset).encrypt(CONTENT, CONTEXT);
    for (Aead reader : new Aead[] {hsm, stock}) {
      var read = TinkProtoKeysetFormat.parseEncryptedKeyset(stored, reader, CONTEXT, config);
      assertArrayEquals(CONTENT, aeadOf(read).decrypt(ciphertext, CONTEXT));
    }
    Application.assertHsmDid("encrypt", "known-aes");
    Application.assertHsmDid("decrypt", "known-aes");
  }

  @Test
  @AcceptFinding(name = "too-much-data", reason = "The refusal is what is tested")
  void refusesMoreThanTheHsmTakes() {
    assertThrows(GeneralSecurityException.class, () -> new HsmAead(inHsm).encrypt(CONTENT, null));
  }

  @Test
  void takesEmptyInputAndNoAssociatedData() throws Exception {
    Aead hsm = new HsmAead(inHsm);
    for (byte[] plaintext : List.of(new byte[0], CONTEXT)) {
      assertArrayEquals(plaintext, stock.decrypt(hsm.encrypt(plaintext, null), new byte[0]));
      assertArrayEquals(plaintext, hsm.decrypt(stock.encrypt(plaintext, null), new byte[0]));
    }
  }

  @Test
  void refusesWhatTinkRefusesAndLeavesNoKey() throws Exception {
    byte[] good = stock.encrypt(new byte[32], CONTEXT);
    List<byte[]> refused =
        List.of(
            changed(good, 0),
            changed(good, 20),
            Arrays.copyOf(good, 11),
            Arrays.copyOf(good, 27),
            stock.encrypt(new byte[32], null));

    Load.assertLeavesNoKey(
        i -> {
          byte[] bad = refused.get(i % refused.size());
          for (Aead aead : List.of(stock, new HsmAead(inHsm))) {
            assertThrows(GeneralSecurityException.class, () -> aead.decrypt(bad, CONTEXT));
          }
        });
  }

  @Test
  void anotherProviderGetsANewIv() throws Exception {
    Aead swapped = new HsmAead(inSoftware);
    byte[] first = withSwappedProvider(() -> swapped.encrypt(CONTENT, CONTEXT));
    byte[] second = withSwappedProvider(() -> swapped.encrypt(CONTENT, CONTEXT));

    assertFalse(Arrays.equals(first, second));
    assertArrayEquals(CONTENT, stock.decrypt(first, CONTEXT));
  }

  @Test
  void refusesCloudHsmAsTheFirstProvider() {
    assertRefusesHsmFirst("Register it last", () -> new HsmAead(inHsm));
  }

  @Test
  void showsAnOutage() throws Exception {
    Aead aead = KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, new HsmAead(inHsm));
    byte[] ciphertext = aead.encrypt(CONTENT, CONTEXT);

    Failures.assertShowsOutage("decrypt", () -> aead.decrypt(ciphertext, CONTEXT));
  }

  static Aead aeadOf(SecretKey key) throws GeneralSecurityException {
    var parameters =
        AesGcmParameters.builder().setKeySizeBytes(32).setIvSizeBytes(12).setTagSizeBytes(16);
    AesGcmKey imported =
        AesGcmKey.builder()
            .setParameters(parameters.build())
            .setKeyBytes(SecretBytes.copyFrom(key.getEncoded(), InsecureSecretKeyAccess.get()))
            .build();
    var entry = KeysetHandle.importKey(imported).withRandomId().makePrimary();
    return aeadOf(KeysetHandle.newBuilder().addEntry(entry).build());
  }

  private static Aead aeadOf(KeysetHandle keyset) throws GeneralSecurityException {
    return keyset.getPrimitive(RegistryConfiguration.get(), Aead.class);
  }
}
