// GCMUnwrapKeySpec gives the IV and the attributes of the unwrapped key.
// Source: inferred, the migration guide names the class, but not its package and constructor
// Prints: InvalidKeyException…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributePermissiveProfile;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.GCMUnwrapKeySpec;
import java.security.Key;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.GCMParameterSpec;

class UnwrapKeySpec {
  public static void main(String[] args) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    Key wrapping = generator.generateKey();
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, wrapping);
    byte[] wrapped = cipher.wrap(generator.generateKey());

    KeyAttributesMap attributes = new KeyAttributesMap(KeyAttributePermissiveProfile.KEY_CREATION);
    attributes.put(KeyAttribute.EXTRACTABLE, false);
    GCMParameterSpec iv = new GCMParameterSpec(128, cipher.getIV());
    cipher.init(Cipher.UNWRAP_MODE, wrapping, new GCMUnwrapKeySpec(iv, attributes));
    Key unwrapped = cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);

    cipher.init(Cipher.WRAP_MODE, wrapping);
    cipher.wrap(unwrapped);
  }
}
