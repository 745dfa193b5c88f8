// OAEPWithSHA-256 uses SHA-256 for MGF1 too. The JDK's provider uses SHA-1, so the two are incompatible.
// Source: seen, client SDK 5.16.2
// Prints: BadPaddingException…
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import javax.crypto.Cipher;

class OaepWithOneHash {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(2048);
    KeyPair keys = generator.generateKeyPair();
    String transformation = "RSA/ECB/OAEPWithSHA-256AndMGF1Padding";
    Cipher software = Cipher.getInstance(transformation, "SunJCE");
    software.init(Cipher.ENCRYPT_MODE, keys.getPublic());
    Cipher hsm = Cipher.getInstance(transformation, "CloudHSM");
    hsm.init(Cipher.DECRYPT_MODE, keys.getPrivate());
    hsm.doFinal(software.doFinal(new byte[16]));
  }
}
