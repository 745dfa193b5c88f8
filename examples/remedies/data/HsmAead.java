import com.google.crypto.tink.Aead;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/** An AES key of the HSM as Tink's key-encryption key. A ciphertext begins with its IV. */
record HsmAead(SecretKey key) implements Aead {
  private static final int IV_BYTES = 12;

  @Override
  public byte[] encrypt(byte[] plaintext, byte[] associated) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[IV_BYTES]));
    cipher.updateAAD(associated == null ? new byte[0] : associated);
    byte[] sealed = cipher.doFinal(plaintext);
    byte[] iv = cipher.getIV(); // the HSM has replaced the zeros
    return ByteBuffer.allocate(IV_BYTES + sealed.length).put(iv).put(sealed).array();
  }

  @Override
  public byte[] decrypt(byte[] ciphertext, byte[] associated) throws GeneralSecurityException {
    if (ciphertext.length < IV_BYTES) {
      throw new GeneralSecurityException("The ciphertext is too short");
    }
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, ciphertext, 0, IV_BYTES));
    cipher.updateAAD(associated == null ? new byte[0] : associated);
    return cipher.doFinal(ciphertext, IV_BYTES, ciphertext.length - IV_BYTES);
  }
}
