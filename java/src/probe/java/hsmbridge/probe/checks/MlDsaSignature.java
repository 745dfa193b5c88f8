// The signature algorithm is named ML-DSA for all parameter sets. An ML-DSA-65 signature has 3309 bytes.
// Source: documented, user guide, "Supported mechanisms for JCE provider", and FIPS 204
// Prints: 3309
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.attributes.MldsaAlgorithm;
import java.security.KeyPairGenerator;
import java.security.Signature;

class MlDsaSignature {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("ML-DSA", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.KEY_TYPE, KeyType.MLDSA)
            .withPublic(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa65)
            .withPrivate(KeyAttribute.KEY_TYPE, KeyType.MLDSA)
            .withPrivate(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa65)
            .build());
    Signature signature = Signature.getInstance("ML-DSA", "CloudHSM");
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.update(new byte[100]);
    System.out.println(signature.sign().length);
  }
}
