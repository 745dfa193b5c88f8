import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;

/** An application's first test: it gets the HSM of hsmbridge.properties, and signs with a new key. */
public final class FirstWithFile {

  public static void main(String[] arguments) throws Exception {
    Provider provider = new CloudHsmProvider();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(256);
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.sign();
  }
}
