// AES without padding accepts only whole blocks.
// Source: inferred from the documentation of Cipher
// Prints: IllegalBlockSizeException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class EcbOfPartOfABlock {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    cipher.doFinal(new byte[15]);
  }
}
