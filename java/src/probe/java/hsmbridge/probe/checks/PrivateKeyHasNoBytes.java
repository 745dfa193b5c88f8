// An RSA private key exposes only its modulus and public exponent.
// Source: documented, user guide, "Key extraction using JCE"
// Prints: 2048 65537 true true
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPrivateCrtKey;

class PrivateKeyHasNoBytes {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
    generator.initialize(2048);
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) generator.generateKeyPair().getPrivate();
    System.out.print(key.getModulus().bitLength() + " " + key.getPublicExponent() + " ");
    System.out.println((key.getPrivateExponent() == null) + " " + (key.getEncoded() == null));
  }
}
