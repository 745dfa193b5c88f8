import io.hsmbridge.testing.TemporaryHsm;
import java.security.GeneralSecurityException;
import javax.crypto.KeyGenerator;

/** Creates an HSM with the given options, and prints its user, its strictness and its report. */
public final class Shapes {
  private Shapes() {}

  public static void main(String[] options) throws Exception {
    try (TemporaryHsm hsm = new TemporaryHsm(options)) {
      System.out.println(hsm.user() + " " + hsm.home().resolve("as-aws").toFile().exists());
      try {
        KeyGenerator generator = KeyGenerator.getInstance("DESede", "CloudHSM");
        generator.init(192);
        generator.generateKey();
      } catch (GeneralSecurityException | RuntimeException e) {
        System.out.println(e.getMessage());
      }
      System.out.println(hsm.report());
    } catch (IllegalStateException e) {
      System.out.println(e.getMessage());
    }
  }
}
