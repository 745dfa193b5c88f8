// NONEwithECDSA signs a digest that the program computed.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: true
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Signature;

class NoneWithEcdsa {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    Signature signing = Signature.getInstance("NONEwithECDSA", "CloudHSM");
    signing.initSign(keys.getPrivate());
    signing.update(MessageDigest.getInstance("SHA-256").digest("text".getBytes()));
    Signature verifying = Signature.getInstance("SHA256withECDSA", "SunEC");
    verifying.initVerify(keys.getPublic());
    verifying.update("text".getBytes());
    System.out.println(verifying.verify(signing.sign()));
  }
}
