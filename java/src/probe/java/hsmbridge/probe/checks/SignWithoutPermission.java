// A private key without SIGN does not sign.
// Source: inferred, issue 69 of aws-samples/aws-cloudhsm-jce-examples shows this message, but for a key with SIGN
// Prints: SignatureException…KeyUsageException: An attempt has been made to use a key for a cryptographic purpose…
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPairGenerator;
import java.security.Signature;

class SignWithoutPermission {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPrivate(KeyAttribute.SIGN, false)
            .build());
    Signature signature = Signature.getInstance("SHA256withECDSA", "CloudHSM");
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.update(new byte[16]);
    signature.sign();
  }
}
