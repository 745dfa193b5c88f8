// A key that is not EXTRACTABLE cannot be wrapped.
// Source: documented, user guide, "Supported Java key attributes"; the exception is that of JCA
// Prints: InvalidKeyException…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class WrapOfKeyThatStays {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.EXTRACTABLE, false);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    cipher.wrap(generator.generateKey());
  }
}
