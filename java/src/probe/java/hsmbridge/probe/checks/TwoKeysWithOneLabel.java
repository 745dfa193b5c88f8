// A keystore finds a key by its label, and no key if two have the label.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/76
// Prints: AES, UnrecoverableKeyException: KeyStore should return only one key for the provided alias…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyStore;
import javax.crypto.KeyGenerator;

class TwoKeysWithOneLabel {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, args[0]);
    attributes.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    for (int each = 0; each < 2; each++) {
      generator.generateKey();
      System.out.println(keys.getKey(args[0], null).getAlgorithm());
    }
  }
}
