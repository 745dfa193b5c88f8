package io.hsmbridge.testcontainers;

import com.github.dockerjava.api.command.InspectContainerResponse;
import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.run.HsmControl;
import io.hsmbridge.run.TwinLog;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TestHsm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.Provider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/**
 * AWS's API with CloudHSM and KMS, and an active cluster with a crypto user.
 *
 * <pre>
 * &#64;Container static final HsmBridgeContainer HSM = new HsmBridgeContainer("hsmbridge");
 *
 * &#64;BeforeEach
 * void reset() {
 *   HSM.reset();
 * }
 *
 * &#64;Test
 * void signs() throws Exception {
 *   KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", HSM.provider());
 *   …
 * }
 * </pre>
 *
 * <p>Clients of AWS use {@link #getEndpoint()} with the access key {@code test} and the secret
 * {@code test}.
 */
// Containers configure themselves in their constructors, and none of that reads a subclass's
// fields.
@SuppressWarnings("this-escape")
public class HsmBridgeContainer extends GenericContainer<HsmBridgeContainer> implements TestHsm {

  private static final int API = 4566;
  private static final int HSM = 2223;
  private static final String TWIN = "HSMBRIDGE_TWIN";
  private static final String AS_AWS = "HSMBRIDGE_AS_AWS";

  private final List<String> twin = new ArrayList<>();
  private final ClientMounts clients = new ClientMounts(this);
  private final ContainerReport report = new ContainerReport(this);
  private String user = "app";
  private String authority;
  private String adminPassword;

  /** Null unless the container runs. */
  private volatile HostAccess access;

  /** Null unless the container runs. */
  private ContainerControl control;

  /**
   * Creates a container, without starting it.
   *
   * @param image the name of the image, such as {@code hsmbridge}
   */
  public HsmBridgeContainer(String image) {
    this(DockerImageName.parse(image));
  }

  /**
   * Creates a container, without starting it.
   *
   * @param image an image of hsmbridge
   * @throws IllegalStateException if the provider's jar has another version than this one
   */
  public HsmBridgeContainer(DockerImageName image) {
    super(image);
    String mismatch = OneVersion.mismatch();
    if (mismatch != null) {
      throw new IllegalStateException(mismatch);
    }

    withExposedPorts(API, HSM);
    withEnv("HSM_PASSWORD", UUID.randomUUID().toString().replace("-", ""));
    withCommand("--test-credentials");
    waitingFor(Wait.forHttp("/console/login").forPort(API));
  }

  /**
   * Sets the type of the HSMs.
   *
   * @param type {@code hsm2m.medium}, the default, or {@code hsm1.medium}
   * @return this container
   */
  public HsmBridgeContainer withHsmType(String type) {
    return withEnv("HSMBRIDGE_HSM_TYPE", type);
  }

  /**
   * Sets the mode of the cluster.
   *
   * @param mode {@code NON_FIPS}, the default, or {@code FIPS}
   * @return this container
   */
  public HsmBridgeContainer withMode(String mode) {
    return withEnv("HSMBRIDGE_MODE", mode);
  }

  /**
   * Sets the number of HSMs.
   *
   * @param count by default two, or one without the strict mode
   * @return this container
   */
  public HsmBridgeContainer withHsms(int count) {
    return withEnv("HSMBRIDGE_HSMS", Integer.toString(count));
  }

  /**
   * Sets the identifier of the cluster.
   *
   * @param id such as {@code cluster-abcdefghijk}; by default it is random
   * @return this container
   */
  public HsmBridgeContainer withClusterId(String id) {
    return withEnv("HSMBRIDGE_CLUSTER_ID", id);
  }

  /**
   * Makes a volume strict that was created without the strict mode. A new cluster is strict anyway,
   * unless you call {@code withEnv("HSMBRIDGE_AS_AWS", "false")}.
   *
   * @return this container
   */
  public HsmBridgeContainer withAsAws() {
    return "limits".equals(getEnvMap().get(AS_AWS)) ? this : withEnv(AS_AWS, "true");
  }

  /**
   * Applies AWS's rates and delays, in addition to the strict mode.
   *
   * @return this container
   */
  public HsmBridgeContainer withAwsLimits() {
    return withEnv(AS_AWS, "limits");
  }

  /**
   * Says which findings fail the tests. By default all do that would or may fail in production.
   *
   * @param options {@code --accept}, {@code --expect} and {@code --fail-on} of {@code hsmbridge
   *     report}, such as {@code "--expect=key-usage=A negative test"}
   * @return this container
   */
  public HsmBridgeContainer withFindings(String... options) {
    report.addOptions(options);
    return this;
  }

  /**
   * Makes this a twin of the cluster that the files or folders describe. {@link #getUser()} is one
   * of its users; choose it with {@code withEnv("HSM_USER", name)}.
   *
   * @param files the files or folders, on this computer
   * @return this container
   * @throws IllegalArgumentException if one does not exist
   */
  public HsmBridgeContainer withTwin(Path... files) {
    for (Path file : files) {
      // Keep the file's name for messages.
      String inside =
          "/twin-" + twin.size() + "-" + String.valueOf(file.getFileName()).replace(':', '-');
      withCopyFileToContainer(HostFiles.readableByAll(file, "the twin"), inside);
      twin.add(inside);
    }
    return twin.isEmpty() ? this : withEnv(TWIN, String.join(":", twin));
  }

  /**
   * Lets a test CA issue the cluster's certificate, for an application that brings its CA.
   *
   * @param certificate the CA's certificate, on this computer
   * @param key its private key, without a password
   * @return this container
   * @throws IllegalArgumentException if a file does not exist
   */
  public HsmBridgeContainer withCertificateAuthority(Path certificate, Path key) {
    withCopyFileToContainer(HostFiles.readableByAll(certificate, "the CA"), "/test-ca.crt");
    withCopyFileToContainer(HostFiles.readableByAll(key, "the CA's key"), "/test-ca.key");
    return withEnv("HSMBRIDGE_CA_CERT", "/test-ca.crt").withEnv("HSMBRIDGE_CA_KEY", "/test-ca.key");
  }

  /**
   * Puts hsmbridge's client in the place of AWS's, at {@code /opt/cloudhsm} of another container.
   *
   * <p>The application's start then starts this container if necessary, and connects it to the
   * application's network. The application gets hsmbridge's jar added to its {@code
   * JAVA_TOOL_OPTIONS}. Unless it has its own, it also gets {@code OPENSSL_ENGINES}, AWS's
   * endpoints, an access key and a region. Give it {@link #getUser()} and {@link #getPassword()} in
   * the way that production does.
   *
   * <p>Docker Engine before version 28 may then publish this container at other ports. This class's
   * methods follow them, but an address or a provider that you got earlier stops working.
   *
   * <p>The client is in a volume, which is removed if this container stops after the application.
   * Otherwise it is removed when the JVM ends.
   *
   * @param <T> the class of the application's container
   * @param application a container that is not started yet
   * @return {@code application}
   * @throws IllegalStateException if the application is already started
   */
  public <T extends GenericContainer<?>> T mountClientIn(T application) {
    if (application.getContainerId() != null) {
      throw new IllegalStateException(
          "The application is already started: call mountClientIn before start.");
    }
    application.dependsOn(this);
    application.withCreateContainerCmdModifier(clients::addTo);
    return application;
  }

  /**
   * Returns the report of all clusters and of AWS's API since the start: whether the programs would
   * work in production. It is also logged when the container stops.
   *
   * @return the output of {@code hsmbridge report}
   * @throws IllegalStateException if the container does not run
   */
  @Override
  public String report() {
    return report.text();
  }

  @Override
  protected void configure() {
    if (!getEnvMap().containsKey(TWIN) && !getEnvMap().containsKey("HSM_USER")) {
      withEnv("HSM_USER", user);
    }
  }

  @Override
  protected void containerIsStarted(InspectContainerResponse info) {
    ContainerLogin login = ContainerLogin.parse(runInContainer("hsmbridge", "aws", "login"));
    authority = login.authority;
    user = login.user;
    adminPassword = login.adminPassword;
    report.begin();
    getLogs().lines().forEach(TwinLog::show);

    ContainerControl started = new ContainerControl(getDockerClient(), getContainerId());
    synchronized (this) {
      control = started;
      access = new HostAccess(this, logger());
    }
  }

  /** Follows the published ports, which Docker may have moved. */
  synchronized void networkIsJoined() {
    requireStarted();
    access.networkIsJoined();
  }

  /**
   * Returns the engine's description of the container. Once {@link #mountClientIn} has connected
   * the container to a network, each call asks the engine, because the published ports can move.
   *
   * @return null if the container does not run
   */
  @Override
  public InspectContainerResponse getContainerInfo() {
    HostAccess running = access;
    if (running != null && running.canMove()) {
      return getCurrentContainerInfo();
    }
    return super.getContainerInfo();
  }

  /**
   * Logs the report, and removes the container.
   *
   * @throws AssertionError after that, for findings that {@link #assertNoFindings()} has not thrown
   */
  @Override
  public void stop() {
    Optional<AssertionError> failure = Optional.empty();
    try {
      if (access != null) {
        logger().info("{}", report());
        failure = report.failure(false);
      }
    } catch (RuntimeException e) {
      // A test may have killed the container; with wrong options, no finding would ever fail.
      if (isRunning()) {
        failure = Optional.of(new AssertionError("There is no report: " + e.getMessage(), e));
      }
    }

    disconnect();
    super.stop();
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private synchronized void disconnect() {
    if (access != null) {
      access.close();
      access = null;
    }
    try {
      if (control != null) {
        control.close();
      }
    } catch (IOException e) {
      logger().warn("The connection for resets cannot be closed: {}", e.getMessage());
    }
    control = null;
  }

  @Override
  protected void containerIsStopped(InspectContainerResponse info) {
    clients.removeVolumes();
  }

  /** Returns the output of a command; throws an unchecked exception if it fails. */
  String runInContainer(String... command) {
    return run(Set.of(0), command).getStdout();
  }

  /** Runs a command; throws an unchecked exception unless it ends with one of the codes. */
  ExecResult run(Set<Integer> exitCodes, String... command) {
    try {
      ExecResult result = execInContainer(command);
      if (!exitCodes.contains(result.getExitCode())) {
        throw new IllegalStateException(
            String.join(" ", command) + " failed. " + result.getStderr());
      }
      return result;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while the container ran a command", e);
    }
  }

  /**
   * Returns the address of AWS's services.
   *
   * @return such as {@code http://localhost:32768}
   * @throws IllegalStateException if the container does not run
   */
  public URI getEndpoint() {
    return URI.create("http://" + getHost() + ":" + getMappedPort(API));
  }

  /**
   * Returns the port of the cluster, which serves all its HSMs.
   *
   * @return the mapped port on {@link #getHost()}
   * @throws IllegalStateException if the container does not run
   */
  public int getHsmPort() {
    return getMappedPort(HSM);
  }

  /**
   * Returns the CA with which clients verify the cluster.
   *
   * @return the certificate in PEM; null before the start
   */
  public String getCertificateAuthority() {
    return authority;
  }

  /**
   * Returns the name of the crypto user.
   *
   * @return the value for {@code HSM_USER}; with a twin, it is known only after the start
   */
  public String getUser() {
    return user;
  }

  /**
   * Returns the password of the crypto user.
   *
   * @return the value for {@code HSM_PASSWORD}, which is random unless {@code withEnv} has set it
   */
  public String getPassword() {
    return getEnvMap().get("HSM_PASSWORD");
  }

  /**
   * Points new providers in this JVM to the cluster and logs them in. Sets the system properties
   * {@code hsmbridge.config}, {@code HSM_USER} and {@code HSM_PASSWORD}. Stopping the container
   * restores them, and the provider that was registered before.
   *
   * @throws IllegalStateException if the container does not run, {@code CloudHsmProvider} comes
   *     from AWS's jar, or the jar of client SDK 3 is on the class path
   * @throws UncheckedIOException if the configuration cannot be written to a temporary folder
   */
  public synchronized void configureProvider() {
    providerSetup().setProperties();
  }

  /**
   * Returns the provider {@code CloudHSM}, which is logged in. The first call does what {@link
   * #configureProvider()} does, creates the provider and registers it last. Stopping the container
   * removes it.
   *
   * @return the same provider until the container stops, or {@link #mountClientIn} moves its ports
   * @throws IllegalStateException as {@link #configureProvider()}, or if the login fails
   */
  @Override
  public synchronized Provider provider() {
    return providerSetup().provider();
  }

  private ProviderSetup providerSetup() {
    ProviderJar.requireOurs();
    requireStarted();
    return access.providerSetup();
  }

  @Override
  public String user() {
    return getUser();
  }

  @Override
  public String password() {
    return getPassword();
  }

  @Override
  public String adminPassword() {
    requireStarted();
    return adminPassword;
  }

  @Override
  public String host() {
    return getHost();
  }

  @Override
  public int port() {
    return getHsmPort();
  }

  @Override
  public synchronized Path caFile() {
    return providerSetup().caFile();
  }

  /**
   * Refuses: the container's library is made for Linux, and may not fit this computer.
   *
   * @return never
   * @throws UnsupportedOperationException always
   */
  @Override
  public Path pkcs11Library() {
    throw new UnsupportedOperationException(
        "A container has no PKCS#11 library for this JVM. Run the program in a container"
            + " with mountClientIn, or use hsmbridge-junit.");
  }

  /**
   * Fails if a program has done something that would fail in production since the container's
   * start. {@link #stop()} checks that too.
   *
   * @throws AssertionError with the report
   * @throws IllegalStateException if the container does not run
   */
  @Override
  public void assertNoFindings() {
    Optional<AssertionError> failure = report.failure(true);
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /**
   * Returns the cluster to its state after the container's start, with the keys of its twin, and
   * ends all faults. Providers stay logged in, and the report keeps what it has.
   *
   * <p>The resources that were created through AWS's API go too, such as KMS keys, aliases, key
   * stores, backups and further clusters. Users and roles of IAM stay, with their credentials.
   *
   * @throws IllegalStateException if the container does not run, or if the cluster's last HSM was
   *     deleted
   */
  @Override
  public void reset() {
    requests().reset();
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if the container does not run, or has used too many labels
   */
  @Override
  public Map<String, Long> operations(String label) {
    return requests().operations(label);
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalArgumentException if {@code hsmbridge fault} has no such options
   * @throws IllegalStateException if the container does not run
   */
  @Override
  public void fault(String... options) {
    requests().fault(options);
  }

  /**
   * {@inheritDoc}
   *
   * @throws AssertionError if the program never met the fault, or failed before it
   * @throws IllegalStateException if the container does not run
   */
  @Override
  public Outcome drill(Drill drill, Drill.Program program) {
    return requests().drill(drill, program::call, Outcome::new);
  }

  /**
   * {@inheritDoc}
   *
   * @throws AssertionError if the program never met the fault, or failed before it
   * @throws IllegalArgumentException unless the patience is positive
   * @throws IllegalStateException if the container does not run
   */
  @Override
  public Outcome drill(Drill drill, Drill.Program program, Duration patience) {
    return requests().drill(drill, program::call, patience, Outcome::new);
  }

  private synchronized HsmControl requests() {
    requireStarted();
    return control.requests();
  }

  private void requireStarted() {
    if (control == null) {
      throw new IllegalStateException("The container does not run: call start() first.");
    }
  }
}
