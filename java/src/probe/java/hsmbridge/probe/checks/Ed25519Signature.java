// Ed25519 is supported, except in FIPS mode. A signature has 64 bytes.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: 64
// Prints in FIPS mode: …Exception…
import java.security.KeyPairGenerator;
import java.security.Signature;

class Ed25519Signature {
  public static void main(String[] args) throws Exception {
    Signature signature = Signature.getInstance("Ed25519", "CloudHSM");
    signature.initSign(
        KeyPairGenerator.getInstance("Ed25519", "CloudHSM").generateKeyPair().getPrivate());
    System.out.println(signature.sign().length);
  }
}
