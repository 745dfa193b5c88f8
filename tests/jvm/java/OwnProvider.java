import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;

/** Creates its own provider, as programs for plain java do. */
public class OwnProvider {
  public CloudHsmProvider provider() { // loading this class requires the provider's jar
    return null;
  }

  public static void main(String[] args) throws Exception {
    Provider hosted = Security.getProvider("CloudHSM");
    switch (args[0]) {
      case "wrong-password":
        System.setProperty("HSM_USER", args[1]);
        System.setProperty("HSM_PASSWORD", "wrong-password");
        try {
          new CloudHsmProvider();
        } catch (Exception e) {
          System.out.println(e.getClass().getSimpleName());
        }
        KeyStore keys = KeyStore.getInstance("CloudHSM");
        keys.load(null, null);
        System.out.println(keys.size() + " " + (keys.getProvider() == hosted));
        break;
      default:
        System.out.println(Security.getProviders()[Security.getProviders().length - 1].getName());
    }
  }
}
