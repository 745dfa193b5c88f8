// EC keys can use five curves.
// Source: documented, user guide, "Supported key types for JCE provider"
// Prints: 224, 256, 384, 521, 256
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;

class EcCurves {
  public static void main(String[] args) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    for (String curve : new String[] {"secp224r1", "secp256r1", "secp384r1", "secp521r1", "secp256k1"}) {
      generator.initialize(new ECGenParameterSpec(curve));
      ECPublicKey key = (ECPublicKey) generator.generateKeyPair().getPublic();
      System.out.println(key.getParams().getCurve().getField().getFieldSize());
    }
  }
}
