// AES-GCM ignores the program's IV. The HSM generates 12 bytes, which getIV returns after doFinal.
// Source: documented, user guide, "Supported mechanisms for JCE provider"; 12 bytes seen on hsm2m.medium
// Prints: 12 bytes, not the program's, decrypts text
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

class GcmIgnoresTheIv {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));
    byte[] encrypted = cipher.doFinal("text".getBytes());
    byte[] iv = cipher.getIV();
    boolean ours = Arrays.equals(iv, new byte[12]);
    System.out.println(iv.length + " bytes, " + (ours ? "the program's" : "not the program's"));
    cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, iv));
    System.out.println("decrypts " + new String(cipher.doFinal(encrypted)));
  }
}
