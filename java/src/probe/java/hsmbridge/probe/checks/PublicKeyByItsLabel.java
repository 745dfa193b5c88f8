// A keystore finds a public key by its own label.
// Source: seen, https://github.com/besu-eth/besu-hsm-plugin/blob/main/docs/aws-CloudHSM/2QBFTSetup-JCE.md
// Prints: X.509
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPairGenerator;
import java.security.KeyStore;

class PublicKeyByItsLabel {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPublic(KeyAttribute.LABEL, args[0])
            .build());
    generator.generateKeyPair();
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    System.out.println(keys.getKey(args[0], null).getFormat());
  }
}
