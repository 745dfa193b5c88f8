import com.google.crypto.tink.Aead;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * An AES key of the HSM, for wherever Tink takes the key of a KMS. Threads can share it.
 *
 * <pre>{@code
 * Aead aead = KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, new HsmAead(key));
 * }</pre>
 *
 * <p>A ciphertext is that of Tink's AES-GCM without a prefix. The HSM takes at most 16,000 bytes,
 * so encrypt keys and keysets with it, not the data.
 */
public record HsmAead(SecretKey key) implements Aead {
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  @Override
  public byte[] encrypt(byte[] plaintext, byte[] associated) throws GeneralSecurityException {
    // The HSM ignores this IV, but any other provider would use it.
    byte[] offered = new byte[IV_BYTES];
    RANDOM.nextBytes(offered);

    Cipher cipher = cipher(Cipher.ENCRYPT_MODE, offered, associated);
    byte[] sealed = cipher.doFinal(plaintext);
    byte[] iv = cipher.getIV();
    if (iv.length != IV_BYTES) {
      throw new GeneralSecurityException("The HSM's IV has " + iv.length + " bytes, not 12");
    }
    return ByteBuffer.allocate(IV_BYTES + sealed.length).put(iv).put(sealed).array();
  }

  @Override
  public byte[] decrypt(byte[] ciphertext, byte[] associated) throws GeneralSecurityException {
    if (ciphertext.length < IV_BYTES + TAG_BITS / Byte.SIZE) {
      throw new GeneralSecurityException("The ciphertext is too short");
    }
    Cipher cipher = cipher(Cipher.DECRYPT_MODE, ciphertext, associated);
    return cipher.doFinal(ciphertext, IV_BYTES, ciphertext.length - IV_BYTES);
  }

  private Cipher cipher(int mode, byte[] beginsWithIv, byte[] associated)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, beginsWithIv, 0, IV_BYTES));
    if (associated != null) {
      cipher.updateAAD(associated);
    }
    return cipher;
  }
}
