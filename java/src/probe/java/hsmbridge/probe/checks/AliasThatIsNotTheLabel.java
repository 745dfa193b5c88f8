// A keystore's entry for a key in the HSM has the key's label as its alias.
// Source: seen, https://github.com/RadiumGu/pix-proxy-samples, CLOUDHSM_BCB_V2_HANDOFF.zh-CN.md
// Prints: KeyStoreException: The given alias … does not match label…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyStore;
import javax.crypto.KeyGenerator;

class AliasThatIsNotTheLabel {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, args[0]);
    attributes.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    keys.setKeyEntry(args[0] + "-other", generator.generateKey(), null, null);
  }
}
