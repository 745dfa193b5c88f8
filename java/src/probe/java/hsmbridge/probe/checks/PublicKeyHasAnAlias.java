// The label of a public key is an alias: containsAlias and aliases know it.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/alternative-keystore_5.html
// Prints: true, true
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.util.Collections;

class PublicKeyHasAnAlias {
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
    System.out.println(keys.containsAlias(args[0]));
    System.out.println(Collections.list(keys.aliases()).contains(args[0]));
  }
}
