// RSA keys have 2048 bits or more.
// Source: documented, user guide, "Supported key types for JCE provider"; the exception is that of JCA
// Prints: InvalidParameterException…
import java.security.KeyPairGenerator;

class RsaKeyOf1024Bits {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(1024);
    generator.generateKeyPair();
  }
}
