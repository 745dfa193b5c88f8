package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.Credentials;
import io.hsmbridge.connection.DefaultProviders;
import io.hsmbridge.connection.Environments;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.connection.LoginCallbacks;
import io.hsmbridge.connection.ProviderFactory;
import io.hsmbridge.connection.ReplaceableProvider;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.software.OwnProvider;
import io.hsmbridge.spi.Services;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.NotSerializableException;
import java.io.Serializable;
import java.security.AuthProvider;
import java.security.Provider;
import java.security.Security;
import java.util.Objects;
import java.util.UUID;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.login.LoginException;

/**
 * The JCE provider whose keys live in an HSM.
 *
 * <pre>
 * Security.addProvider(new CloudHsmProvider());
 * Signature signature = Signature.getInstance("SHA256withRSA", CloudHsmProvider.PROVIDER_NAME);
 * </pre>
 *
 * <p>If the system properties {@code HSM_USER} and {@code HSM_PASSWORD} are set, or the environment
 * or {@code HsmCredentials.properties} on the class path has these names, the constructor logs in
 * with them and {@link #login} and {@link #logout} are unavailable.
 */
@SuppressWarnings("exports") // Programs never need to name the internal marker interface.
public final class CloudHsmProvider extends AuthProvider implements OwnProvider {

  /** The provider's name, as in {@code Signature.getInstance(algorithm, PROVIDER_NAME)}. */
  public static final String PROVIDER_NAME = "CloudHSM";

  /** The KeyStore type, as in {@code KeyStore.getInstance(CLOUDHSM_KEYSTORE_TYPE)}. */
  public static final String CLOUDHSM_KEYSTORE_TYPE = "CloudHSM";

  private static final long serialVersionUID = 1L;
  private static final String VERSION = "5018000.0";
  private static final String INFO = "hsmbridge: keys in an emulated AWS CloudHSM";

  static {
    KeyObjects.use(KeyClasses::create);
    ProviderFactory.use(CloudHsmProvider::new);
  }

  private final transient Connection connection;

  /** Null if the JDK has created this provider. */
  private transient Runnable whenAskedForName;

  private transient volatile CallbackHandler callbackHandler;

  /**
   * Connects to the HSM and logs in if there are system credentials. It uses the first HSM that it
   * finds: in the Python process that hosts this JVM, in the first cluster of {@code
   * cloudhsm-jce.cfg}, or in the hsmbridge home. In a test with {@code hsmbridge.properties} or
   * {@code CloudHsmTest}, each provider gets the test's HSM.
   *
   * <p>If the JDK creates the provider, as for {@code java.security}, it connects at its first use
   * instead. A failure is then logged, and removes the provider from the JVM's list.
   *
   * @throws IOException if the configuration file, or a file that it names, cannot be read
   * @throws ProviderInitializationException if no HSM can be reached or opened; the message lists
   *     what was tried
   * @throws LoginException if the system credentials are wrong or the account is locked
   */
  public CloudHsmProvider() throws IOException, ProviderInitializationException, LoginException {
    super(PROVIDER_NAME, VERSION, INFO);
    boolean byJdk = JdkProviderLoader.isCreator();
    connection = byJdk ? Connection.deferredFor(this) : Connection.forNewProvider();
    Services.of(this, connection).forEach(this::putService);
    if (!byJdk) {
      ReplaceableProvider.removeOffered();
      boolean mayReplace = noteCreation();
      DefaultProviders.created(connection, mayReplace);
    }
  }

  /**
   * Connects to the HSM of a cluster and logs in if there are system credentials; the provider has
   * the cluster's name.
   *
   * <p>Several such providers may be registered at once, each with its own login; each refuses the
   * keys of the others.
   *
   * <p>If the configuration names servers, the provider connects to them with TLS; missing settings
   * come from the cluster with the same identifier in the configuration file. Without servers, the
   * HSM of the home is used. In a JVM that Python hosts, the host always finds the cluster.
   *
   * @param config the cluster, and the settings of the log
   * @throws IOException if a file of the configuration cannot be read, or the log file cannot be
   *     written
   * @throws ProviderInitializationException if the cluster is unknown, or its HSM cannot be reached
   *     or opened
   * @throws LoginException if the system credentials are wrong or the account is locked
   * @throws NullPointerException if the configuration is null
   */
  public CloudHsmProvider(CloudHsmProviderConfig config)
      throws IOException, ProviderInitializationException, LoginException {
    super(nameFor(config), VERSION, INFO);
    connection =
        Connection.forCluster(
            ConfigValues.cluster(config.getCluster()),
            ConfigValues.logging(config.getCloudHsmLogging()));
    Services.of(this, connection).forEach(this::putService);
    noteCreation();
  }

  /** Creates a provider for the launcher or a fixture. It does not count as the program's. */
  private CloudHsmProvider(Connection connection) {
    super(PROVIDER_NAME, VERSION, INFO);
    this.connection = connection;
    Services.of(this, connection).forEach(this::putService);
    connection.observer().connected();
    whenAskedForName = Environments.current().prepareRegistration(PROVIDER_NAME, false);
  }

  /**
   * Tells the report and the environment, and returns whether this provider may replace an earlier
   * one.
   */
  private boolean noteCreation() {
    connection.observer().connected();

    Environment environment = Environments.current();
    String name = super.getName();
    boolean mayReplace = environment.mayReplaceEarlier("provider " + name);
    whenAskedForName = environment.prepareRegistration(name, mayReplace);
    return mayReplace;
  }

  private static String nameFor(CloudHsmProviderConfig config) {
    String identifier =
        Objects.requireNonNull(config, "config is null").getCluster().getClusterUniqueIdentifier();
    return identifier == null ? PROVIDER_NAME + "-" + UUID.randomUUID() : identifier;
  }

  /**
   * Logs a crypto user in.
   *
   * @param subject ignored, may be null
   * @param handler answers a {@code PasswordCallback} with {@code user:password}, or an {@code
   *     AuthenticationStrategyCallback}; null for the handler of {@link #setCallbackHandler}, or
   *     else that of the security property {@code auth.login.defaultCallbackHandler}
   * @throws IllegalStateException if the provider uses system credentials
   * @throws LoginException if the credentials are missing or wrong, the account is locked, or a
   *     user is logged in
   */
  @Override
  public void login(Subject subject, CallbackHandler handler) throws LoginException {
    try {
      connection.requireExplicitLogin("login");
      CallbackHandler chosen = handler == null ? callbackHandler : handler;
      if (chosen == null) {
        chosen = LoginCallbacks.defaultHandler(connection);
      }
      try (Credentials credentials = LoginCallbacks.ask(chosen)) {
        connection.login(credentials);
      }
    } catch (Exception e) {
      new Failures(connection, "CloudHsmProvider").record("login", e);
      throw e;
    }
  }

  /**
   * Logs out. This destroys the session keys.
   *
   * @throws IllegalStateException if the provider uses system credentials
   * @throws LoginException if nobody is logged in
   */
  @Override
  public void logout() throws LoginException {
    try {
      connection.requireExplicitLogin("logout");
      connection.logout();
    } catch (Exception e) {
      new Failures(connection, "CloudHsmProvider").record("logout", e);
      throw e;
    }
  }

  @Override
  public String getName() {
    if (whenAskedForName != null) {
      whenAskedForName.run();
    }
    return Environments.usual().nameOf(this, super.getName());
  }

  @Override
  public Service getService(String type, String algorithm) {
    return Services.withName(this, connection, super.getService(type, algorithm), type, algorithm);
  }

  /**
   * Returns the provider's name and version as AWS's provider does.
   *
   * @return such as {@code CloudHSM v5018000.0}
   */
  @Override
  public String toString() {
    return getName() + " v" + getVersionStr();
  }

  /**
   * Sets the handler that {@link #login} asks if it is given none.
   *
   * @param handler the handler; null removes it
   */
  @Override
  public void setCallbackHandler(CallbackHandler handler) {
    callbackHandler = handler;
  }

  /**
   * Serialises only the provider's name, as SunPKCS11 does, because a session with the HSM stays in
   * its process.
   *
   * @return an object that is read back as the registered provider of that name
   * @throws NotSerializableException if this provider is not registered under its name
   */
  private Object writeReplace() throws NotSerializableException {
    if (Security.getProvider(getName()) != this) {
      throw Outbox.failed(
          "CloudHsmProvider.writeReplace",
          Refusal.ofThisProvider(
              "serialising a provider that is not registered",
              new NotSerializableException(
                  this + " is not registered, and only its name could be written.")));
    }
    return new Registered(getName());
  }

  /**
   * The serialised form of a provider; reading it returns the registered provider of that name.
   *
   * @param name the provider's name
   */
  private record Registered(String name) implements Serializable {

    private Object readResolve() throws InvalidObjectException {
      Provider provider = Security.getProvider(name);
      if (provider == null) {
        throw Outbox.failed(
            "CloudHsmProvider.readResolve",
            Refusal.ofThisProvider(
                "deserialising a provider that is not registered",
                new InvalidObjectException("No provider " + name + " is registered in this JVM.")));
      }
      return provider;
    }
  }
}
