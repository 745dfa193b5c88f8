// The public exponent of a new RSA key is 65537 or more.
// Source: inferred from the attributes of cloudhsm-cli, whose exponent is at least 65537
// Prints: InvalidAlgorithmParameterException…
import java.security.KeyPairGenerator;
import java.security.spec.RSAKeyGenParameterSpec;

class RsaExponent3 {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F0));
    generator.generateKeyPair();
  }
}
