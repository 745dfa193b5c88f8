import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.testing.TemporaryHsm;

/** Creates a provider, or with an argument a test's HSM, and prints "connected" or the refusal. */
public class UseHsm {
  public static void main(String[] arguments) {
    try {
      if (arguments.length == 0) {
        new CloudHsmProvider();
      } else {
        new TemporaryHsm().close();
      }
      System.out.println("connected");
    } catch (Exception e) {
      System.out.println(e.getMessage());
    }
  }
}
