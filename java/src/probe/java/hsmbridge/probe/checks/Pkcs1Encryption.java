// RSA encrypts with PKCS#1 v1.5 padding, but not in FIPS mode.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: 256
// Prints in FIPS mode: …Exception…
import java.security.KeyPairGenerator;
import javax.crypto.Cipher;

class Pkcs1Encryption {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(2048);
    Cipher cipher = Cipher.getInstance("RSA/ECB/PKCS1Padding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, generator.generateKeyPair().getPublic());
    System.out.println(cipher.doFinal(new byte[16]).length);
  }
}
