import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;

/** The probe only asks for this algorithm, which is another finding than to sign with it. */
class SignsWithP1363 {
  public static void main(String[] arguments) throws Exception {
    Provider provider = new CloudHsmProvider();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(256);

    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format", provider);
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.sign();
  }
}
