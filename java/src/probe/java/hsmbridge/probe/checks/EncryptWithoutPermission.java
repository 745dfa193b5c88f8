// A key without ENCRYPT does not encrypt.
// Source: inferred from the message in issue 69 of aws-samples/aws-cloudhsm-jce-examples
// Prints: KeyUsageException: An attempt has been made to use a key for a cryptographic purpose…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class EncryptWithoutPermission {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.ENCRYPT, false);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, generator.generateKey());
    cipher.doFinal(new byte[16]);
  }
}
