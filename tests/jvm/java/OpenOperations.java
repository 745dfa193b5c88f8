import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.Key;
import java.security.Provider;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;

/** Starts and keeps 1,100 operations; with the argument "reset", it resets each. */
public class OpenOperations {
  public static void main(String[] arguments) throws Exception {
    Provider provider = new CloudHsmProvider();
    Key key = KeyGenerator.getInstance("HmacSHA256", provider).generateKey();
    List<Mac> kept = new ArrayList<>();
    for (int i = 0; i < 1100; i++) {
      Mac mac = Mac.getInstance("HmacSHA256", provider);
      mac.init(key);
      if (arguments[0].equals("reset")) {
        mac.reset();
      }
      kept.add(mac);
    }
    System.out.println(kept.size());
  }
}
