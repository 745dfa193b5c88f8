import io.hsmbridge.testing.TemporaryHsm;
import java.nio.file.Files;

/** Keeps an HSM until it reads something, closes it, prints whether it is gone, and waits for the end of its input. */
public final class Hold {
  private Hold() {}

  public static void main(String[] arguments) throws Exception {
    TemporaryHsm hsm = new TemporaryHsm();
    System.out.println(hsm.home() + " " + hsm.password());
    System.in.read();
    hsm.close();
    hsm.close();
    System.out.println(Files.notExists(hsm.home()) ? "gone" : "left behind");
    System.in.read();
  }
}
