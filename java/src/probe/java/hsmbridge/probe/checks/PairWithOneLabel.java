// A keystore finds no key if both halves of a pair have the label.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-migrate_to_sdk5.html
// Prints: UnrecoverableKeyException: KeyStore should return only one key for the provided alias…
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPairGenerator;
import java.security.KeyStore;

class PairWithOneLabel {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPublic(KeyAttribute.LABEL, args[0])
            .withPrivate(KeyAttribute.LABEL, args[0])
            .build());
    generator.generateKeyPair();
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    System.out.println(keys.getKey(args[0], null).getAlgorithm());
  }
}
