// AES-GCM accepts at most 16,000 bytes of data.
// Source: documented, user guide, "Known issues for the JCE SDK"; the exception is that of JCA
// Prints: 16016, IllegalBlockSizeException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

class GcmOfTooMuch {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    for (int size : new int[] {16_000, 16_001}) {
      cipher.init(Cipher.ENCRYPT_MODE, key);
      System.out.println(cipher.doFinal(new byte[size]).length);
    }
  }
}
