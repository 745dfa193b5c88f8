import io.hsmbridge.testcontainers.HsmBridgeContainer;

/** Starts a container of the image in the argument, and prints the messages of its failure. */
public class StartOnly {
  public static void main(String[] args) {
    try (HsmBridgeContainer hsm = new HsmBridgeContainer(args[0])) {
      hsm.start();
    } catch (RuntimeException e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        System.out.println(cause.getMessage());
      }
    }
  }
}
