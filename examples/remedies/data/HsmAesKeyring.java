import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Map;
import java.util.Objects;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import software.amazon.encryption.s3.S3EncryptionClientException;
import software.amazon.encryption.s3.algorithms.AlgorithmSuite;
import software.amazon.encryption.s3.materials.DataKeyStrategy;
import software.amazon.encryption.s3.materials.DecryptDataKeyStrategy;
import software.amazon.encryption.s3.materials.DecryptionMaterials;
import software.amazon.encryption.s3.materials.EncryptDataKeyStrategy;
import software.amazon.encryption.s3.materials.EncryptionMaterials;
import software.amazon.encryption.s3.materials.GenerateDataKeyStrategy;
import software.amazon.encryption.s3.materials.RawKeyring;

/**
 * Replaces {@code aesKey} and {@code AesKeyring} of the S3 Encryption Client for a key of the HSM.
 * A client with the same key in software reads its objects, and the reverse, with or without key
 * commitment. Ranges work, and so do {@code materialsDescription} and
 * {@code additionalDecryptionKeyMaterial}, also with an older key in software. Threads can share
 * it.
 *
 * <pre>{@code
 * Keyring keyring = HsmAesKeyring.builder().wrappingKey(key).build();
 * S3Client s3 = S3EncryptionClient.builderV4().keyring(keyring).build();
 * }</pre>
 *
 * <p><b>Symptom:</b> The client <b>stores objects that nobody can read</b>:
 * {@code Unable to AES/GCM unwrap}.
 *
 * <p><b>Reason:</b> It encrypts the data key in the HSM, but stores its own IV, which the HSM
 * ignores.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The key needs {@code encrypt=true} and {@code decrypt=true}. Each data key is in the JVM's
 *       memory.
 *   <li>It reads none of the legacy wrapping algorithms. Encrypt such objects again while you still
 *       have the key in software.
 *   <li>It refuses CloudHSM as the client's {@code cryptoProvider}, or as the first provider of
 *       AES, because the HSM would then get the content too.
 *   <li>It refuses to encrypt unless the HSM's IV has 12 bytes, as on hsm2m.medium. AWS's samples
 *       say that it has 16 on hsm1.medium, so try it on such a cluster first.
 * </ul>
 */
public final class HsmAesKeyring extends RawKeyring<SecretKey> {
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final SecretKey ownKey;
  private final DataKeyStrategy strategy = new Strategy();

  private HsmAesKeyring(Builder builder) {
    super(builder);
    ownKey = Objects.requireNonNull(builder.key, "wrappingKey");
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Has the options of the client's own builder. */
  public static final class Builder extends RawKeyring.Builder<HsmAesKeyring, Builder, SecretKey> {
    private SecretKey key;

    private Builder() {}

    public Builder wrappingKey(SecretKey key) {
      this.key = key;
      return this;
    }

    @Override
    protected Builder builder() {
      return this;
    }

    @Override
    public HsmAesKeyring build() {
      return new HsmAesKeyring(this);
    }
  }

  @Override
  protected GenerateDataKeyStrategy generateDataKeyStrategy() {
    return strategy;
  }

  @Override
  protected EncryptDataKeyStrategy encryptDataKeyStrategy() {
    return strategy;
  }

  @Override
  protected Map<String, DecryptDataKeyStrategy> decryptDataKeyStrategies() {
    return Map.of(strategy.keyProviderInfo(), strategy);
  }

  /** Returns the name that binds a data key to the content's algorithm. A range has the same. */
  private static byte[] nameOf(AlgorithmSuite suite) {
    return (suite.isCommitting() ? "115" : "AES/GCM/NoPadding").getBytes(UTF_8);
  }

  private static void refuseHsmForContent(Provider named) {
    Provider provider = named != null ? named : Security.getProviders("KeyGenerator.AES")[0];
    if (provider.getName().equals("CloudHSM")) {
      throw new S3EncryptionClientException(
          "CloudHSM must not get the content. Register it last, and do not make it the client's"
              + " cryptoProvider");
    }
  }

  private final class Strategy extends DataKeyStrategy {
    @Override
    public String keyProviderInfo() {
      return "AES/GCM";
    }

    @Override
    public boolean isLegacy() {
      return false;
    }

    @Override
    public EncryptionMaterials modifyMaterials(EncryptionMaterials materials) {
      refuseHsmForContent(materials.cryptoProvider());
      return modifyMaterialsForRawKeyring(materials);
    }

    @Override
    public EncryptionMaterials generateDataKey(EncryptionMaterials materials) {
      return defaultGenerateDataKey(materials);
    }

    @Override
    public byte[] encryptDataKey(SecureRandom random, EncryptionMaterials materials)
        throws GeneralSecurityException {
      // The HSM ignores this IV, but any other provider would use it.
      byte[] offered = new byte[IV_BYTES];
      random.nextBytes(offered);

      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
      cipher.init(Cipher.ENCRYPT_MODE, ownKey, new GCMParameterSpec(TAG_BITS, offered));
      cipher.updateAAD(nameOf(materials.algorithmSuite()));
      byte[] sealed = cipher.doFinal(materials.plaintextDataKey());
      byte[] iv = cipher.getIV();
      if (iv.length != IV_BYTES) {
        throw new GeneralSecurityException("The HSM's IV has " + iv.length + " bytes, not 12");
      }
      return ByteBuffer.allocate(IV_BYTES + sealed.length).put(iv).put(sealed).array();
    }

    @Override
    public byte[] decryptDataKey(DecryptionMaterials materials, byte[] stored)
        throws GeneralSecurityException {
      refuseHsmForContent(materials.cryptoProvider());

      if (stored.length < IV_BYTES + TAG_BITS / Byte.SIZE) {
        throw new GeneralSecurityException("The encrypted data key is too short");
      }
      SecretKey key = findKeyMaterialForDecryption(materials, ownKey);
      // An additional key may be in software, so the JDK chooses its provider.
      Cipher cipher =
          key == ownKey
              ? Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM")
              : Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, stored, 0, IV_BYTES));
      cipher.updateAAD(nameOf(materials.algorithmSuite()));
      return cipher.doFinal(stored, IV_BYTES, stored.length - IV_BYTES);
    }
  }
}
