// ECDH without a key derivation function is disabled.
// Source: seen, issue 84 of aws-samples/aws-cloudhsm-jce-examples, and the PKCS#11 library of client SDK 5.18.1
// Prints: …Exception…
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import javax.crypto.KeyAgreement;

class EcdhWithoutKdf {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    KeyAgreement agreement = KeyAgreement.getInstance("ECDH", "CloudHSM");
    agreement.init(keys.getPrivate());
    agreement.doPhase(keys.getPublic(), true);
    System.out.println(agreement.generateSecret().length);
  }
}
