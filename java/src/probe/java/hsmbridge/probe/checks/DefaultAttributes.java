// A new key is a session key, extractable, and encrypts, signs and wraps, but derives no keys.
// Source: documented, user guide, "Supported Java key attributes"
// Prints: TOKEN false, EXTRACTABLE true, ENCRYPT true, SIGN true, WRAP true, DERIVE false
import static com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute.*;

import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.KeyGenerator;

class DefaultAttributes {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(LABEL, args[0]);
    attributes.put(SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    generator.generateKey();
    KeyStoreWithAttributes keys = KeyStoreWithAttributes.getInstance("CloudHSM");
    keys.load(null, null);
    for (KeyAttribute each : new KeyAttribute[] {TOKEN, EXTRACTABLE, ENCRYPT, SIGN, WRAP, DERIVE}) {
      KeyAttributesMap search = new KeyAttributesMap();
      search.put(LABEL, args[0]);
      search.put(each, true);
      System.out.println(each + " " + (keys.getKey(search) != null));
    }
  }
}
