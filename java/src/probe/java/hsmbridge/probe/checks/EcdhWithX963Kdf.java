// ECDH with the ANSI X9.63 KDF derives keys in the HSM. The private key needs DERIVE.
// Source: documented, AWS's sample EcdhWithX963KdfRunner
// Prints: AES true
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;

class EcdhWithX963Kdf {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPrivate(KeyAttribute.DERIVE, true)
            .build());
    KeyPair keys = generator.generateKeyPair();
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA256KDF", "CloudHSM");
    agreement.init(keys.getPrivate(), attributes);
    agreement.doPhase(keys.getPublic(), true);
    SecretKey secret = agreement.generateSecret("AES");
    System.out.println(secret.getAlgorithm() + " " + (secret.getEncoded() == null));
  }
}
