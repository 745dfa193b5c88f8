import com.amazonaws.encryptionsdk.AwsCrypto;
import java.security.Provider;
import java.util.Arrays;
import java.util.concurrent.Callable;
import javax.crypto.SecretKey;
import org.bouncycastle.jcajce.provider.symmetric.AES;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.encryption.s3.materials.EncryptionMaterials;

/**
 * AWS's samples say that an hsm1.medium returns an IV of 16 bytes. No format here has room for it,
 * so each remedy must fail before anything is stored. hsmbridge's IV always has 12 bytes.
 */
class LongIvRemedyTest {

  private final SecretKey key = WithKnownAes.randomKey();

  @Test
  void dataKeysRefuses() {
    assertRefuses(() -> DataKeys.seal(key, "invoices", WithKnownAes.randomKey()));
  }

  @Test
  void hsmAeadRefuses() {
    assertRefuses(() -> new HsmAead(key).encrypt(new byte[32], null));
  }

  @Test
  void hsmMasterKeyRefuses() {
    var masterKey = new HsmMasterKey(key, "acme", "invoices");
    assertRefuses(() -> AwsCrypto.standard().encryptData(masterKey, new byte[32]));
  }

  @Test
  void hsmAesKeyringRefuses() {
    var materials = EncryptionMaterials.builder().s3Request(PutObjectRequest.builder().build());
    var keyring = HsmAesKeyring.builder().wrappingKey(key).build();
    assertRefuses(() -> keyring.onEncrypt(materials.build()));
  }

  private static void assertRefuses(Callable<?> code) {
    WithKnownAes.assertRefuses(
        "IV has 16 bytes, not 12", () -> WithKnownAes.withProvider(new LongIvs(), code));
  }

  private static final class LongIvs extends Provider {
    private static final long serialVersionUID = 1;

    LongIvs() {
      super("CloudHSM", "1", "AES-GCM that returns a longer IV");
      putService(
          new Service(this, "Cipher", "AES/GCM/NoPadding", AES.GCM.class.getName(), null, null) {
            @Override
            public Object newInstance(Object parameter) {
              return new AES.GCM() {
                @Override
                protected byte[] engineGetIV() {
                  return Arrays.copyOf(super.engineGetIV(), 16);
                }
              };
            }
          });
    }
  }
}
