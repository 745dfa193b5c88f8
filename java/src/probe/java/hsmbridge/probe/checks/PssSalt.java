// The salt of SHA512withRSA/PSS is as long as the digest: 64 bytes.
// Source: inferred from RFC 8017 and other providers
// Prints: true
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;

class PssSalt {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(2048);
    KeyPair keys = generator.generateKeyPair();
    Signature signing = Signature.getInstance("SHA512withRSA/PSS", "CloudHSM");
    signing.initSign(keys.getPrivate());
    Signature verifying = Signature.getInstance("RSASSA-PSS", "SunRsaSign");
    verifying.setParameter(new PSSParameterSpec("SHA-512", "MGF1", MGF1ParameterSpec.SHA512, 64, 1));
    verifying.initVerify(keys.getPublic());
    System.out.println(verifying.verify(signing.sign()));
  }
}
