import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.InvalidKeyException;
import java.security.KeyPairGenerator;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

/** Creates a key that must stay in the HSM, tries to export it, and signs a token. */
public final class Vault {
  public static void main(String[] args) throws Exception {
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

    // JWTs need this format. The JDK has it, so a test with a file keystore passes.
    KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "CloudHSM");
    pairs.initialize(256);
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM");
    signature.initSign(pairs.generateKeyPair().getPrivate());
    signature.update("a token".getBytes());
    System.out.println("Signed a token with " + signature.sign().length + " bytes.");
  }
}
