// SIZE is in bits: a key of 256 is 32 bytes long, and 8 more once it is wrapped.
// Source: documented, user guide, "Known issues for the JCE SDK", and RFC 3394
// Prints: 40
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class AesKeySizeInBits {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    SecretKey key = generator.generateKey();
    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, key);
    System.out.println(cipher.wrap(key).length);
  }
}
