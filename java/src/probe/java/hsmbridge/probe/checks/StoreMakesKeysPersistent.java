// KeyStore.store makes the session keys among its entries persistent.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/alternative-keystore_5.html
// Prints: false, true
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.io.OutputStream;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class StoreMakesKeysPersistent {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, args[0]);
    attributes.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    SecretKey key = generator.generateKey();
    attributes.put(KeyAttribute.TOKEN, true);
    KeyStoreWithAttributes keys = KeyStoreWithAttributes.getInstance("CloudHSM");
    keys.load(null, null);
    System.out.println(keys.getKey(attributes) != null);
    keys.setKeyEntry(args[0], key, null, null);
    keys.store(OutputStream.nullOutputStream(), "password".toCharArray());
    System.out.println(keys.getKey(attributes) != null);
  }
}
