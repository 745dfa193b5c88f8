import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;

/** Signs with the key whose label is the argument. */
public final class Orders {

  private Orders() {}

  public static void main(String[] arguments) throws Exception {
    if (!Boolean.getBoolean("forgetsProvider")) {
      Hsm.addProvider();
    }

    Signature signature = Signature.getInstance("SHA256withECDSA", "CloudHSM");
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    signature.initSign((PrivateKey) keys.getKey(arguments[0], null));
    signature.sign();
    System.out.println("Signed");
  }

  /** As in a service, the JVM needs the provider's class only after its start. */
  private static final class Hsm {
    static void addProvider() throws Exception {
      Security.addProvider(new CloudHsmProvider());
    }
  }
}
