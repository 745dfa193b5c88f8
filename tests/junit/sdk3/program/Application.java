import com.cavium.cfm2.CFM2Exception;
import com.cavium.cfm2.LoginManager;
import com.cavium.key.CaviumAESKey;
import com.cavium.provider.CaviumProvider;
import java.security.Security;

/** An application that moves from client SDK 3. The verifier loads classes of its legacy branch. */
final class Application {

  private Application() {}

  static void start(boolean isLegacy) {
    try {
      if (isLegacy) {
        Security.addProvider(new CaviumProvider());
        LoginManager.getInstance();
      }
      Integer.parseInt("An exception passes the first handler.");
    } catch (CFM2Exception e) {
      throw new IllegalStateException(e);
    } catch (NumberFormatException e) {
      if (CaviumAESKey.class.isInstance(e)) {
        throw e;
      }
    }
  }
}
