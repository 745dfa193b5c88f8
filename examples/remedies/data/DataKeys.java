import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Protects an AES key in software with an AES key of the HSM, for a library that needs a key's
 * bytes. Seal the key that you use today, and your stored data still open.
 *
 * <pre>{@code
 * // Once. Store the result, and delete every other copy of the data key.
 * byte[] stored = DataKeys.seal(hsmKey, "invoices", dataKey);
 *
 * // At each start.
 * SecretKey dataKey = DataKeys.open(hsmKey, "invoices", stored);
 * BytesEncryptor encryptor = AesGcmBytesEncryptor.withSecretKey(dataKey).build();
 * }</pre>
 *
 * <p><b>Symptom:</b> Spring Security's {@code AesGcmBytesEncryptor}, {@code AesCbcBytesEncryptor}
 * and {@code AesBytesEncryptor} throw {@code IllegalArgumentException: Missing argument}.
 *
 * <p><b>Reason:</b> They copy the key's bytes, which stay in the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The HSM protects the data key only at rest. Whoever reads the JVM's memory can decrypt all
 *       data without the HSM.
 *   <li>The HSM's key needs {@code encrypt=true} and {@code decrypt=true}. It cannot be an RSA
 *       pair, because anybody with the public key could replace the data key with their own.
 *   <li>It cannot choose the cipher for your data. For new data, take GCM: CBC does not notice
 *       changes.
 *   <li>It opens no key if CloudHSM comes before the other providers of AES, because the JDK then
 *       offers it the data key, and AWS's provider may take that into the HSM.
 *   <li>It refuses to encrypt unless the HSM's IV has 12 bytes, as on hsm2m.medium. AWS's samples
 *       say that it has 16 on hsm1.medium, so try it on such a cluster first.
 *   <li>An outage of the HSM is an unchecked exception, and damage is a checked one.
 * </ul>
 */
public final class DataKeys {
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  private DataKeys() {}

  /** Returns the IV and the encrypted data key. Only the same name opens it. */
  public static byte[] seal(SecretKey hsmKey, String name, SecretKey dataKey)
      throws GeneralSecurityException {
    // The HSM ignores this IV, but any other provider would use it.
    byte[] offered = new byte[IV_BYTES];
    RANDOM.nextBytes(offered);

    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, hsmKey, new GCMParameterSpec(TAG_BITS, offered));
    cipher.updateAAD(purpose(name));
    byte[] sealed = cipher.doFinal(dataKey.getEncoded());
    byte[] iv = cipher.getIV();
    if (iv.length != IV_BYTES) {
      throw new GeneralSecurityException("The HSM's IV has " + iv.length + " bytes, not 12");
    }
    return ByteBuffer.allocate(IV_BYTES + sealed.length).put(iv).put(sealed).array();
  }

  /** Returns the data key, unless somebody has changed or replaced what was stored. */
  public static SecretKey open(SecretKey hsmKey, String name, byte[] stored)
      throws GeneralSecurityException {
    refuseHsmAsFirstProvider();
    if (stored.length <= IV_BYTES + TAG_BITS / Byte.SIZE) {
      throw new GeneralSecurityException("The stored key is too short");
    }
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, hsmKey, new GCMParameterSpec(TAG_BITS, stored, 0, IV_BYTES));
    cipher.updateAAD(purpose(name));
    return new SecretKeySpec(cipher.doFinal(stored, IV_BYTES, stored.length - IV_BYTES), "AES");
  }

  /** Keeps other ciphertexts of the HSM's key from passing as this data key. */
  private static byte[] purpose(String name) {
    return ("data key " + name).getBytes(UTF_8);
  }

  private static void refuseHsmAsFirstProvider() {
    if (Security.getProviders("KeyGenerator.AES")[0].getName().equals("CloudHSM")) {
      throw new IllegalStateException(
          "CloudHSM is the first provider of AES, so it may get the data too. Register it last");
    }
  }
}
