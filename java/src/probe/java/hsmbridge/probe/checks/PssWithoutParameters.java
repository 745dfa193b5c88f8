// RSASSA-PSS needs parameters; SHA256withRSA/PSS does not.
// Source: inferred, AWS's sample RSAOperationsRunner shows the first half; the second is as in the JDK
// Prints: 256, SignatureException…
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;

class PssWithoutParameters {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(2048);
    PrivateKey key = generator.generateKeyPair().getPrivate();
    for (String algorithm : new String[] {"SHA256withRSA/PSS", "RSASSA-PSS"}) {
      Signature signature = Signature.getInstance(algorithm, "CloudHSM");
      signature.initSign(key);
      signature.update(new byte[16]);
      System.out.println(signature.sign().length);
    }
  }
}
