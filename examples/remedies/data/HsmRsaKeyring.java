import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import software.amazon.encryption.s3.S3EncryptionClientException;
import software.amazon.encryption.s3.algorithms.AlgorithmSuite;
import software.amazon.encryption.s3.materials.DataKeyStrategy;
import software.amazon.encryption.s3.materials.DecryptDataKeyStrategy;
import software.amazon.encryption.s3.materials.DecryptionMaterials;
import software.amazon.encryption.s3.materials.EncryptDataKeyStrategy;
import software.amazon.encryption.s3.materials.EncryptionMaterials;
import software.amazon.encryption.s3.materials.GenerateDataKeyStrategy;
import software.amazon.encryption.s3.materials.PartialRsaKeyPair;
import software.amazon.encryption.s3.materials.RawKeyring;
import software.amazon.encryption.s3.materials.RsaKeyring;

/**
 * Replaces {@code rsaKeyPair} and {@code RsaKeyring} of the S3 Encryption Client for a private key
 * of the HSM. A client with the same key in software reads its objects, and the reverse, with or
 * without key commitment. Ranges work, and so do {@code materialsDescription} and
 * {@code additionalDecryptionKeyMaterial}, also with an older key in software. Threads can share
 * it.
 *
 * <pre>{@code
 * Keyring keyring = HsmRsaKeyring.builder().wrappingKeyPair(new PartialRsaKeyPair(pair)).build();
 * S3Client s3 = S3EncryptionClient.builderV4().keyring(keyring).build();
 * }</pre>
 *
 * <p><b>Symptom:</b> The client stores objects, but reading fails with
 * {@code Unable to RSA-OAEP-SHA1 unwrap}. The objects are not lost: this keyring reads them.
 *
 * <p><b>Reason:</b> The client unwraps the data key and an algorithm's name as one AES key, whose
 * length the HSM refuses. This keyring decrypts them instead.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The private key needs {@code decrypt=true}. Each data key is in the JVM's memory.
 *   <li>It reads none of the legacy wrapping algorithms. Encrypt such objects again while you still
 *       have the key in software.
 *   <li>It refuses CloudHSM as the client's {@code cryptoProvider}, or as the first provider of
 *       AES, because the HSM would then get the content too.
 *   <li>{@code reEncryptInstructionFile} takes a custom suffix only if the new keyring is the
 *       client's own {@code RsaKeyring}.
 * </ul>
 */
public final class HsmRsaKeyring extends RawKeyring<PartialRsaKeyPair> {
  private static final OAEPParameterSpec OAEP =
      new OAEPParameterSpec("SHA-1", "MGF1", MGF1ParameterSpec.SHA1, PSource.PSpecified.DEFAULT);
  private static final Set<Integer> AES_KEY_BYTES = Set.of(16, 24, 32);

  private final PartialRsaKeyPair ownKey;
  private final DataKeyStrategy strategy = new Strategy();

  private HsmRsaKeyring(Builder builder) {
    super(builder);
    ownKey = Objects.requireNonNull(builder.key, "wrappingKeyPair");
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Has the options of the client's own builder. */
  public static final class Builder
      extends RawKeyring.Builder<HsmRsaKeyring, Builder, PartialRsaKeyPair> {
    private PartialRsaKeyPair key;

    private Builder() {}

    public Builder wrappingKeyPair(PartialRsaKeyPair key) {
      this.key = key;
      return this;
    }

    @Override
    protected Builder builder() {
      return this;
    }

    @Override
    public HsmRsaKeyring build() {
      return new HsmRsaKeyring(this);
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
      return "RSA-OAEP-SHA1";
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
    public byte[] encryptDataKey(SecureRandom random, EncryptionMaterials materials) {
      // The public key needs no HSM, so the client's own keyring does this.
      RsaKeyring usual = RsaKeyring.builder().wrappingKeyPair(ownKey).secureRandom(random).build();
      return usual.onEncrypt(materials).encryptedDataKeys().get(0).encryptedDatakey();
    }

    @Override
    public byte[] decryptDataKey(DecryptionMaterials materials, byte[] stored)
        throws GeneralSecurityException {
      refuseHsmForContent(materials.cryptoProvider());

      PartialRsaKeyPair pair = findKeyMaterialForDecryption(materials, ownKey);
      // An additional key may be in software, so the JDK chooses its provider.
      Cipher cipher =
          pair == ownKey
              ? Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM")
              : Cipher.getInstance("RSA/ECB/OAEPPadding");
      cipher.init(Cipher.DECRYPT_MODE, pair.getPrivateKey(), OAEP);
      byte[] plain;
      try {
        plain = cipher.doFinal(stored);
      } catch (BadPaddingException | IllegalBlockSizeException damaged) {
        plain = new byte[0]; // A wrong padding gets the same exception as a wrong content.
      }

      // The format is the data key's length in one byte, the data key, and the name.
      byte[] name = nameOf(materials.algorithmSuite());
      int length = plain.length == 0 ? 0 : plain[0];
      int end = 1 + length;
      if (!AES_KEY_BYTES.contains(length)
          || plain.length < end + name.length
          || !MessageDigest.isEqual(name, Arrays.copyOfRange(plain, end, end + name.length))) {
        throw new GeneralSecurityException(
            "The data key is damaged, or is for another key pair or algorithm");
      }
      return Arrays.copyOfRange(plain, 1, end);
    }
  }
}
