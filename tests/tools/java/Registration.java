import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.Security;
import javax.crypto.KeyGenerator;

/** Registers the provider, and uses it by its name, in the order of its arguments. */
public class Registration {
  public static void main(String[] steps) throws Exception {
    for (String step : steps) {
      switch (step) {
        case "register" -> Security.addProvider(new CloudHsmProvider());
        case "use" -> KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
        default -> throw new IllegalArgumentException(step);
      }
    }
  }
}
