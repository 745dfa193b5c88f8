// The bytes of a secret key cannot be read unless the provider is configured for it.
// Source: documented, user guide, "Key extraction using JCE"
// Prints: null true
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class SecretKeyHasNoBytes {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    System.out.println(key.getFormat() + " " + (key.getEncoded() == null));
  }
}
