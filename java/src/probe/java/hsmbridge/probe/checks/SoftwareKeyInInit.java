// A cipher accepts a key that is not in the HSM.
// Source: inferred, client SDK 3 imported such keys, and the migration guide asks for no change to encryption
// Prints: 16
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;

class SoftwareKeyInInit {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec("sixteen bytes...".getBytes(), "AES"));
    System.out.println(cipher.doFinal(new byte[16]).length);
  }
}
