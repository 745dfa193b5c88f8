// An hsm2m.medium does not unwrap with AES/CBC and an IV of zeros.
// Source: documented, user guide, "Known issues for AWS CloudHSM hsm2m.medium instances"
// Prints: …Exception…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

class CbcUnwrapWithZeroIv {
  public static void main(String[] args) throws Exception {
    SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
    Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", "CloudHSM");
    cipher.init(Cipher.UNWRAP_MODE, key, new IvParameterSpec(new byte[16]));
    System.out.println(cipher.unwrap(new byte[32], "AES", Cipher.SECRET_KEY).getAlgorithm());
  }
}
