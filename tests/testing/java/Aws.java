import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.testing.AwsEndpoint;
import io.hsmbridge.testing.TemporaryHsm;
import java.nio.file.Files;
import java.security.KeyPairGenerator;

/** Generates a key in a cluster of an AWS endpoint, and resets the endpoint. */
public final class Aws {
  private Aws() {}

  public static void main(String[] arguments) throws Exception {
    AwsEndpoint.ActiveCluster cluster;
    try (AwsEndpoint aws = TemporaryHsm.aws();
        AwsEndpoint other = TemporaryHsm.aws()) {
      cluster = aws.activeCluster();
      System.setProperty("hsmbridge.home", cluster.home().toString());
      System.setProperty("HSM_USER", cluster.user());
      System.setProperty("HSM_PASSWORD", cluster.password());
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", new CloudHsmProvider());
      generator.initialize(256);
      System.out.println(generator.generateKeyPair().getPrivate().getAlgorithm());
      System.out.println(aws.url().equals(other.url()));
      System.out.println(cluster.home().startsWith(aws.home()));
      aws.reset();
    }
    System.out.println(Files.exists(cluster.home()));
  }
}
