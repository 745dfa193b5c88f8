// An imported RSA private key needs all its numbers, PRIVATE_EXPONENT too.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/57; pull request 58 has the cause
// Prints: AttributeException: Attributes being specified are incomplete: Incomplete template…
import static com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute.*;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPrivateCrtKey;

class ImportWithoutPrivateExponent {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) generator.generateKeyPair().getPrivate();
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(MODULUS, key.getModulus().toByteArray());
    attributes.put(PUBLIC_EXPONENT, key.getPublicExponent().toByteArray());
    attributes.put(PRIME_P, key.getPrimeP().toByteArray());
    attributes.put(PRIME_Q, key.getPrimeQ().toByteArray());
    attributes.put(PRIME_EXPONENT_P, key.getPrimeExponentP().toByteArray());
    attributes.put(PRIME_EXPONENT_Q, key.getPrimeExponentQ().toByteArray());
    attributes.put(CRT_COEFFICIENT, key.getCrtCoefficient().toByteArray());
    KeyFactory.getInstance("RSA", "CloudHSM").generatePrivate(attributes);
  }
}
