// A cipher with padding decrypts no data to no data.
// Source: inferred from SunJCE and SunPKCS11
// Prints: 0
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class EmptyPaddedCiphertext {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/ECB/PKCS5Padding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    System.out.println(cipher.doFinal().length);
  }
}
