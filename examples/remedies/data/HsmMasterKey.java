import static java.nio.charset.StandardCharsets.UTF_8;

import com.amazonaws.encryptionsdk.CryptoAlgorithm;
import com.amazonaws.encryptionsdk.DataKey;
import com.amazonaws.encryptionsdk.exception.AwsCryptoException;
import com.amazonaws.encryptionsdk.internal.EncryptionContextSerializer;
import com.amazonaws.encryptionsdk.internal.JceKeyCipher;
import com.amazonaws.encryptionsdk.jce.JceMasterKey;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Replaces a {@code JceMasterKey} or a raw keyring of the AWS Encryption SDK for an AES key of the
 * HSM. With the same key and names, it reads the messages that those two have made in software, and
 * they read its messages. Threads can share it.
 *
 * <pre>{@code
 * crypto.encryptData(new HsmMasterKey(key, "acme", "invoices"), plaintext, context);
 * }</pre>
 *
 * <p><b>Symptom:</b> A {@code JceMasterKey} <b>encrypts without an error, but can never
 * decrypt</b>: {@code Unable to decrypt any data keys}. A raw keyring fails at once.
 *
 * <p><b>Reason:</b> The master key stores its own IV, which the HSM ignores. The keyring needs the
 * key's bytes, which stay in the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The key needs {@code encrypt=true} and {@code decrypt=true}. Each data key is in the JVM's
 *       memory.
 *   <li>It is no keyring, so combine it with other keys through {@code MultipleProviderFactory}.
 *   <li>It cannot read messages whose materials manager had {@code requiredEncryptionContextKeys},
 *       because the SDK takes the missing context only for a keyring. Encrypt those again while you
 *       still have the key in software.
 *   <li>It refuses to work if CloudHSM comes before the other providers of AES, because each
 *       message would then leave session keys in the HSM.
 *   <li>It refuses to encrypt unless the HSM's IV has 12 bytes, as on hsm2m.medium. AWS's samples
 *       say that it has 16 on hsm1.medium, so try it on such a cluster first.
 *   <li>It uses two classes that the SDK calls internal.
 *   <li>It is only for AES. A {@code JceMasterKey} with an RSA pair and
 *       {@code RSA/ECB/OAEPWithSHA-256AndMGF1Padding} works as it is, but anybody with the public
 *       key can then make a message that you accept.
 * </ul>
 */
public final class HsmMasterKey extends JceMasterKey {
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final SecretKey key;

  /** Messages store the two names, which a raw keyring calls its namespace and its name. */
  public HsmMasterKey(SecretKey key, String providerId, String keyId) {
    super(providerId, keyId, JceKeyCipher.aesGcm(key));
    refuseHsmAsFirstProvider();
    this.key = key;
  }

  @Override
  public DataKey<JceMasterKey> generateDataKey(
      CryptoAlgorithm algorithm, Map<String, String> context) {
    byte[] bytes = new byte[algorithm.getDataKeyLength()];
    RANDOM.nextBytes(bytes);
    return encrypt(new SecretKeySpec(bytes, algorithm.getDataKeyAlgo()), context);
  }

  @Override
  public DataKey<JceMasterKey> encryptDataKey(
      CryptoAlgorithm algorithm, Map<String, String> context, DataKey<?> dataKey) {
    SecretKey secret = dataKey.getKey();
    if (!"RAW".equals(secret.getFormat())
        || !algorithm.getDataKeyAlgo().equalsIgnoreCase(secret.getAlgorithm())) {
      throw new IllegalArgumentException("The data key is no raw key for " + algorithm);
    }
    return encrypt(secret, context);
  }

  private DataKey<JceMasterKey> encrypt(SecretKey dataKey, Map<String, String> context) {
    // The HSM ignores this IV, but any other provider would use it.
    byte[] offered = new byte[IV_BYTES];
    RANDOM.nextBytes(offered);

    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
      cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, offered));
      cipher.updateAAD(EncryptionContextSerializer.serialize(context));
      byte[] sealed = cipher.doFinal(dataKey.getEncoded());
      return new DataKey<>(dataKey, sealed, providerInformation(cipher.getIV()), this);
    } catch (GeneralSecurityException e) {
      throw new AwsCryptoException(e);
    }
  }

  private byte[] providerInformation(byte[] iv) {
    if (iv.length != IV_BYTES) {
      throw new AwsCryptoException("The HSM's IV has " + iv.length + " bytes, not 12");
    }
    byte[] name = getKeyId().getBytes(UTF_8);
    ByteBuffer information = ByteBuffer.allocate(name.length + 2 * Integer.BYTES + IV_BYTES);
    return information.put(name).putInt(TAG_BITS).putInt(IV_BYTES).put(iv).array();
  }

  private static void refuseHsmAsFirstProvider() {
    if (Security.getProviders("KeyGenerator.AES")[0].getName().equals("CloudHSM")) {
      throw new IllegalStateException(
          "CloudHSM is the first provider of AES, so keys would stay in the HSM. Register it last");
    }
  }
}
