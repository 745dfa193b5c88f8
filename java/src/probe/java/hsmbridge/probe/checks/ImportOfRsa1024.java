// RSA-1024 private keys can be imported, except in FIPS mode, although they cannot be generated.
// Source: seen, hsm2m.medium with AWS's PKCS#11 library of client SDK 5.18.1
// Prints: RSA
// Prints in FIPS mode: …Exception…
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.spec.PKCS8EncodedKeySpec;

class ImportOfRsa1024 {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
    generator.initialize(1024);
    byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
    KeyFactory factory = KeyFactory.getInstance("RSA", "CloudHSM");
    System.out.println(factory.generatePrivate(new PKCS8EncodedKeySpec(key)).getAlgorithm());
  }
}
