// The key factory ML-DSA exports public keys, and imports none.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: X.509, …Exception…
import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.spec.X509EncodedKeySpec;

class MlDsaImport {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("ML-DSA", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa44)
            .withPrivate(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa44)
            .build());
    KeyFactory factory = KeyFactory.getInstance("ML-DSA", "CloudHSM");
    X509EncodedKeySpec spec = factory.getKeySpec(generator.generateKeyPair().getPublic(), X509EncodedKeySpec.class);
    System.out.println(spec.getFormat());
    factory.generatePublic(spec);
  }
}
