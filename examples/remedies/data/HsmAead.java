import com.google.crypto.tink.Aead;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * An AES key of the HSM, for wherever Tink takes the key of a KMS: for envelopes, or for an
 * encrypted keyset. Threads can share it.
 *
 * <pre>{@code
 * Aead aead = KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, new HsmAead(key));
 * }</pre>
 *
 * <p><b>Symptom:</b> Importing the key into a keyset ends in
 * {@code NullPointerException: data must be non-null}.
 *
 * <p><b>Reason:</b> Tink imports an AES key as bytes, which stay in the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The HSM refuses more than 16,000 bytes, so encrypt keys and keysets with it, not the data.
 *       Those keys are in the JVM's memory.
 *   <li>Its format is Tink's AES-GCM without a key's prefix, so it does not read what a usual
 *       keyset has encrypted. To keep such data, keep the keyset, and store it encrypted with this
 *       class.
 *   <li>The key needs {@code encrypt=true} and {@code decrypt=true}.
 *   <li>It refuses to work if CloudHSM comes before the other providers of AES, because the JDK
 *       then offers it the data keys, and AWS's provider may take them into the HSM.
 *   <li>It refuses to encrypt unless the HSM's IV has 12 bytes, as on hsm2m.medium. AWS's samples
 *       say that it has 16 on hsm1.medium, so try it on such a cluster first.
 *   <li>An outage of the HSM is an unchecked exception, and damage is a checked one.
 * </ul>
 */
public record HsmAead(SecretKey key) implements Aead {
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  public HsmAead {
    refuseHsmAsFirstProvider();
  }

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

  private static void refuseHsmAsFirstProvider() {
    if (Security.getProviders("KeyGenerator.AES")[0].getName().equals("CloudHSM")) {
      throw new IllegalStateException(
          "CloudHSM is the first provider of AES, so it may get the data too. Register it last");
    }
  }
}
