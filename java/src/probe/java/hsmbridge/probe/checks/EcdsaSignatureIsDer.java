// An ECDSA signature is DER, as with every provider: the JDK's own verifies it.
// Source: documented, AWS's sample ECOperationsRunner
// Prints: 0x30, true
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;

class EcdsaSignatureIsDer {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    Signature signing = Signature.getInstance("SHA256withECDSA", "CloudHSM");
    signing.initSign(keys.getPrivate());
    byte[] signature = signing.sign();
    System.out.printf("0x%02x%n", signature[0]);
    Signature verifying = Signature.getInstance("SHA256withECDSA", "SunEC");
    verifying.initVerify(keys.getPublic());
    System.out.println(verifying.verify(signature));
  }
}
