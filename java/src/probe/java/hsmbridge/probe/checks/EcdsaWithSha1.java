// ECDSA signs with SHA-1, but not in FIPS mode.
// Source: seen, hsm2m.medium with AWS's PKCS#11 library of client SDK 5.18.1
// Prints: signed
// Prints in FIPS mode: …Exception…
import java.security.KeyPairGenerator;
import java.security.Signature;

class EcdsaWithSha1 {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(256);
    Signature signature = Signature.getInstance("SHA1withECDSA", "CloudHSM");
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.sign();
    System.out.println("signed");
  }
}
