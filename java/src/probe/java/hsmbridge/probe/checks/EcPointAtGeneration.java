// A new key pair does not accept EC_POINT, because the HSM computes it.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/78, which does not say which call throws
// Prints: …AddAttributeException: Unsupported Attribute…
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPairGenerator;

class EcPointAtGeneration {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPublic(KeyAttribute.EC_POINT, new byte[65])
            .build());
    generator.generateKeyPair();
  }
}
