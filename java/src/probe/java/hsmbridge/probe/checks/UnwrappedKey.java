// An unwrapped key is in the HSM too, and can be wrapped again.
// Source: inferred from the defaults in the user guide, "Supported Java key attributes", which names no unwrapping
// Prints: true, 40
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class UnwrappedKey {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, key);
    byte[] wrapped = cipher.wrap(key);
    cipher.init(Cipher.UNWRAP_MODE, key);
    SecretKey unwrapped = (SecretKey) cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
    System.out.println(unwrapped.getEncoded() == null);
    cipher.init(Cipher.WRAP_MODE, key);
    System.out.println(cipher.wrap(unwrapped).length);
  }
}
