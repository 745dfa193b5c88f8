// A modified wrapped key cannot be unwrapped.
// Source: inferred from the documentation of Cipher
// Prints: InvalidKeyException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class ChangedWrappedKey {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.UNWRAP_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    cipher.unwrap(new byte[40], "AES", Cipher.SECRET_KEY);
  }
}
