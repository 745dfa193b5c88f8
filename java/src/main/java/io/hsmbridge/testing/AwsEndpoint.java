package io.hsmbridge.testing;

import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.run.AwsProcess;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.RunChecks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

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
 * <p>The access key {@code test} with the secret {@code test} may do everything. An account's
 * number is that account's access key, so that tests that run in parallel can have an account each.
 */
public final class AwsEndpoint implements AutoCloseable {

  private final AwsProcess process;
  private final String test;
  private final URI url;

  AwsEndpoint(String test, String... options) throws IOException {
    this.test = test;
    process = new AwsProcess(options);
    url = URI.create(process.send("url").get("url"));
  }

  /**
   * Returns the address of all services.
   *
   * @return such as {@code http://127.0.0.1:40123}
   */
  public URI url() {
    return url;
  }

  /**
   * Returns the home until the next reset, for {@code --home} of commands such as {@code hsmbridge
   * aws add-role}.
   *
   * @return an absolute path
   * @throws UncheckedIOException if the endpoint's process does not answer
   */
  public Path home() {
    return Path.of(process.send("home").get("home"));
  }

  /**
   * Deletes all resources. The address and the access keys stay valid.
   *
   * @throws UncheckedIOException if the endpoint's process fails to delete them, or does not answer
   */
  public void reset() {
    process.reset();
  }

  /**
   * Creates an active cluster with a crypto user.
   *
   * @return the cluster, which lasts until the next reset
   * @throws UncheckedIOException if the cluster cannot be created
   */
  public ActiveCluster activeCluster() {
    return activeCluster(new String[0]);
  }

  /**
   * Creates an active cluster with options.
   *
   * @param options those of {@link TemporaryHsm#TemporaryHsm(String...)} that describe a cluster
   * @return the cluster, which lasts until the next reset
   * @throws UncheckedIOException for a wrong option
   */
  public ActiveCluster activeCluster(String... options) {
    Map<String, String> info = process.createCluster(options);
    return new ActiveCluster(
        info.get("cluster"),
        Path.of(info.get("home")),
        info.get("user"),
        info.get("password"),
        Path.of(info.get("ca")));
  }

  /**
   * Ends the process, and removes all clusters. Closing twice does nothing.
   *
   * @throws AssertionError after that, with the findings. If the test has an HSM or {@code
   *     hsmbridge.properties}, they are judged with that HSM's instead.
   * @throws UncheckedIOException if the process does not answer
   */
  @Override
  public void close() {
    Optional<Failure> failure = process.close(test);
    if (failure.isPresent()) {
      throw RunChecks.errorOfOptions(failure.get());
    }
  }

  /**
   * A cluster with a crypto user.
   *
   * @param identifier such as {@code cluster-abcdefghijk}
   * @param home the folder that holds the cluster
   * @param user the name of the crypto user
   * @param password that user's random password
   * @param authority the file of the customer's CA, with which clients verify the cluster
   */
  public record ActiveCluster(
      String identifier, Path home, String user, String password, Path authority) {

    /**
     * Returns the home: the folder that holds the cluster.
     *
     * @return the value for the system property {@code hsmbridge.home}; set it before you create a
     *     provider
     * @throws IllegalStateException if that provider would be AWS's, because its jar comes first on
     *     the class path, or if the jar of client SDK 3 is on it
     */
    public Path home() {
      ProviderJar.requireOurs();
      return home;
    }

    @Override
    public String toString() {
      return identifier;
    }
  }
}
