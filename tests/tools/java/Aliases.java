import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.util.Collections;
import javax.security.auth.callback.PasswordCallback;

/** Prints the aliases that it sees, after the steps that its arguments name. BOB has bob's password. */
public class Aliases {
  public static void main(String[] steps) throws Exception {
    CloudHsmProvider provider = new CloudHsmProvider();
    for (String step : steps) {
      switch (step) {
        case "prepare" -> KeyPairGenerator.getInstance("RSA", provider).initialize(2048);
        case "random" -> SecureRandom.getInstance("AES-CTR-DRBG", provider).nextInt();
        case "login" -> {
          char[] pin = ("bob:" + System.getenv("BOB")).toCharArray();
          provider.login(null, callbacks -> ((PasswordCallback) callbacks[0]).setPassword(pin));
        }
        case "logout" -> provider.logout();
        case "properties" -> {
          System.setProperty("HSM_USER", "bob");
          System.setProperty("HSM_PASSWORD", System.getenv("BOB"));
          provider = new CloudHsmProvider();
        }
        default -> throw new IllegalArgumentException(step);
      }
    }

    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    System.out.println(System.getenv("HSMBRIDGE_KEYSTORE_PASSWORD") + " " + Collections.list(keys.aliases()));
  }
}
