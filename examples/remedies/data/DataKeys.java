import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Protects an AES key in software with an AES key of the HSM, for a library that needs a key's
 * bytes, such as Spring's AES encryptors. While the program runs, that data key is in its memory.
 *
 * <pre>{@code
 * // Once. Store the result, and delete every other copy of the data key.
 * byte[] stored = DataKeys.seal(hsmKey, "invoices", dataKey);
 *
 * // At each start.
 * SecretKey dataKey = DataKeys.open(hsmKey, "invoices", stored);
 * BytesEncryptor encryptor = AesGcmBytesEncryptor.withSecretKey(dataKey).build();
 * }</pre>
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
}
