import io.hsmbridge.testcontainers.HsmBridgeContainer;
import java.time.Duration;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.OneShotStartupCheckStrategy;

/** Runs the production image with mountClientIn. The arguments are the two images, and the kind of network. */
public class MountClient {
  private static final String CLUSTER = "cluster-abcdefghijk";

  public static void main(String[] args) {
    try (HsmBridgeContainer hsm = new HsmBridgeContainer(args[0]).withClusterId(CLUSTER);
        GenericContainer<?> signer = new GenericContainer<>(args[1])) {
      signer
          .withEnv("CLUSTER_ID", CLUSTER)
          .withEnv("HSM_USER", hsm.getUser())
          .withEnv("HSM_PASSWORD", hsm.getPassword())
          .withEnv("JAVA_TOOL_OPTIONS", "-Down=kept")
          .withStartupCheckStrategy(new OneShotStartupCheckStrategy().withTimeout(Duration.ofMinutes(2)))
          .withLogConsumer(frame -> System.err.print(frame.getUtf8String()));
      switch (args[2]) {
        case "default" -> {}
        case "own" -> {
          hsm.start();
          signer.withNetwork(Network.newNetwork());
        }
        default -> throw new IllegalArgumentException(args[2]);
      }

      hsm.mountClientIn(signer).start();

      System.out.println(signer.getLogs());
      System.out.println(hsm.report());
    }
  }
}
