package io.hsmbridge.testing;

import io.hsmbridge.json.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;

/**
 * An empty AWS with CloudHSM and KMS, in a process that ends when this is closed, or with the JVM.
 *
 * <pre>
 * try (AwsEndpoint aws = TemporaryHsm.aws()) {
 *   KmsClient kms = KmsClient.builder().endpointOverride(aws.url()).region(Region.US_EAST_1)
 *       .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test"))).build();
 *   …
 * }
 * </pre>
 *
 * <p>The access key {@code test} with the secret {@code test} may do everything. An account's number is that account's
 * access key, so that tests that run in parallel can have an account each.
 */
public final class AwsEndpoint implements AutoCloseable {

  private final Supply supply = new Supply("--aws");
  private final URI url;

  AwsEndpoint() throws IOException {
    url = URI.create(supply.ask("url").text("url"));
  }

  /**
   * Returns the address of all services.
   *
   * @return such as {@code http://127.0.0.1:40123}
   */
  public URI url() {
    return url;
  }

  /** Forgets all that was made. The address and the access keys stay. */
  public void reset() {
    try {
      supply.ask("reset");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Makes an active cluster.
   *
   * @return what programs need to use it
   */
  public ActiveCluster activeCluster() {
    try {
      JsonNode made = supply.ask("cluster");
      return new ActiveCluster(
          made.text("cluster"),
          Path.of(made.text("home")),
          made.text("user"),
          made.text("password"),
          Path.of(made.text("ca")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends the process, and removes all clusters. */
  @Override
  public void close() {
    try {
      supply.end();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A cluster with an HSM and a crypto user.
   *
   * @param identifier of the cluster
   * @param home its folder, which the system property {@code hsmbridge.home} names to {@code new CloudHsmProvider()}
   * @param user the crypto user
   * @param password the crypto user's
   * @param authority the file of the customer's CA, by which clients know the cluster
   */
  public record ActiveCluster(String identifier, Path home, String user, String password, Path authority) {

    @Override
    public String toString() {
      return identifier;
    }
  }
}
