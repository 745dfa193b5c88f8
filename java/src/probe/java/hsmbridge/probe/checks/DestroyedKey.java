// A destroyed key is gone, and does not encrypt.
// Source: inferred, the exception is that of JCA
// Prints: InvalidKeyException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class DestroyedKey {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    key.destroy();
    Cipher cipher = Cipher.getInstance("AES/ECB/PKCS5Padding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, key);
    cipher.doFinal(new byte[16]);
  }
}
