import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.InvalidKeyException;
import java.security.SecureRandom;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/** Creates a key that must stay in the HSM, tries to export it, and encrypts a record. */
public final class Vault {
  public static void main(String[] args) throws Exception {
    Security.addProvider(new CloudHsmProvider());

    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, "vault");
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.TOKEN, true);
    attributes.put(KeyAttribute.EXTRACTABLE, false);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    SecretKey key = generator.generateKey();
    System.out.println("The key's bytes: " + key.getEncoded());

    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    try {
      cipher.wrap(key);
    } catch (InvalidKeyException refusal) {
      System.out.println("The HSM refuses to export the key:");
      System.out.println("  " + refusal.getMessage());
    }

    // With a file keystore, this IV decrypts the record later. The HSM takes an IV of its own.
    byte[] iv = new byte[12];
    new SecureRandom().nextBytes(iv);
    Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, iv));
    byte[] record = gcm.doFinal("a record".getBytes());
    System.out.println("Encrypted a record into " + record.length + " bytes.");
  }
}
