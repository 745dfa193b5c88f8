package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.hosted.InProcess;
import io.hsmbridge.socket.ClientOptions;
import io.hsmbridge.socket.SocketEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.logging.Level;

/**
 * Finds the HSM of a provider, in this order: the engine of the process that hosts this JVM, or the
 * daemon that it names; the servers that the program's configuration names, or else the settings,
 * or else the configuration file; the daemon of the home, which is started if it is not there. The
 * jar of a tree has {@link TreeLocator} instead.
 */
public final class Locator {

  private static final String LOG = "cloudhsm-jce.log";

  /** The home that the host of this JVM uses; the host sets it. */
  public static volatile String hostHome = "";

  private Locator() {}

  /**
   * A new session, not yet logged in.
   *
   * @param terms the route and the session's rules; sessions with equal terms can replace each
   *     other
   * @param finding the finding that was used to find it; null if AWS's provider would find it too
   */
  public record Result(Engine engine, List<Object> terms, String finding) {}

  /** Replaces the advice to run {@code hsmbridge init}. */
  @FunctionalInterface
  public interface EmptyHomeRemedy {
    /** Returns the remedy for a home that has no HSM; nothing for the usual one. */
    Optional<String> of(Path home);
  }

  /**
   * Opens a session with the HSM.
   *
   * @param cluster the program's configuration; null for the default HSM
   * @param logging the program's log settings; null for those of the configuration file
   * @throws IOException if a configuration file, or a file that the configuration names, cannot be
   *     read
   * @throws ProviderInitializationException if no HSM can be reached; the message has the remedy
   *     and the attempts
   */
  public static Result find(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return find(cluster, logging, home -> Optional.empty());
  }

  /** The same, with another remedy for a home that has no HSM. */
  public static Result find(ClusterConfig cluster, LogConfig logging, EmptyHomeRemedy ifEmpty)
      throws IOException, ProviderInitializationException {
    ClusterConfig wanted = cluster == null ? ClusterConfig.NONE : cluster;
    return isHosted() ? openHosted(wanted) : findOutsideHost(wanted, logging, ifEmpty);
  }

  /** Opens a session as {@link #find} does in a JVM that has no host. */
  public static Result findOutsideHost(
      ClusterConfig wanted, LogConfig logging, EmptyHomeRemedy ifEmpty)
      throws IOException, ProviderInitializationException {
    // A test that has chosen its HSM in this JVM, as the fixtures do, gets it with every jar.
    Tree tree = Variables.CONFIG.isProperty() ? null : Tree.ofThisJar();
    if (tree != null) {
      return new TreeLocator(tree).open(wanted, logging);
    }

    Home home = Home.find();
    Server server = wanted.servers().isEmpty() ? Server.ofSettings() : null;
    ConfigFile file = server == null ? ConfigFile.find(home) : null;

    LogConfig log = logging != null || file == null ? logging : file.logging();
    if (log != null) {
      LogSetup.configure(log, home.folder().resolve(LOG));
    }

    ClusterConfig entry = null;
    if (server != null) {
      entry = ClusterConfig.of(server);
    } else if (file != null) {
      entry = file.cluster(wanted.identifier());
    }
    ClusterConfig config = entry == null ? wanted : wanted.orElse(entry);
    if (file != null && wanted.servers().isEmpty()) {
      file.requireRoute(wanted.identifier());
    }

    String identifier = config.identifier();
    Route route;
    if (config.servers().isEmpty()) {
      HsmChoice choice = HsmChoice.of(home, wanted.identifier(), identifier);
      route = Route.toHome(choice.home(), file, identifier, ifEmpty);
      identifier = choice.identifier();
    } else {
      TlsRemedy remedy =
          new TlsRemedy(config.servers().get(0), !wanted.servers().isEmpty(), file, home);
      route = Route.toServers(home, config, remedy);
    }

    ClientOptions options = new ClientOptions(config.retries(), identifier, config.rules());
    boolean configured = server == null && !config.servers().isEmpty();
    Result result = open(route, options, configured ? null : "no-configuration");
    if (log != null) {
      Log.LOGGER.log(Level.INFO, "Connected to {0}.", route.endpoint());
    }
    return result;
  }

  /**
   * Opens a session with a test's HSM, as a client that production's {@code configure-jce} has
   * configured. No variable takes part, and the cluster must have no servers; otherwise as {@link
   * #find}.
   */
  public static Result findInTestHome(
      Path folder, ClusterConfig wanted, LogConfig logging, EmptyHomeRemedy ifEmpty)
      throws IOException, ProviderInitializationException {
    Home home = new Home(folder);
    ConfigFile file = ConfigFile.read(configurationIn(folder), "");
    if (logging != null) {
      startTestLog(logging, folder.resolve(LOG));
    }

    ClusterConfig config =
        wanted.orElse(Objects.requireNonNullElse(file.cluster(null), ClusterConfig.NONE));
    HsmChoice choice = HsmChoice.of(home, wanted.identifier(), null);
    Route route = Route.toHome(choice.home(), file, wanted.identifier(), ifEmpty);
    return open(
        route,
        new ClientOptions(config.retries(), choice.identifier(), config.rulesWithSwitches()),
        null);
  }

  /** Starts the log; in the test's home if the program names a folder that only production has. */
  private static void startTestLog(LogConfig log, Path inHome) throws IOException {
    try {
      LogSetup.configure(log, inHome);
    } catch (IOException e) {
      LogSetup.configure(new LogConfig(log.type(), null, log.level(), log.interval()), inHome);
    }
  }

  /** Ends the log in a test's home: Windows deletes no folder in which a file is open. */
  public static void closeLogIn(Path home) {
    LogSetup.closeFilesIn(home);
  }

  /** Returns the configuration file of Java programs in a home. */
  public static Path configurationIn(Path home) {
    return new Home(home).file("java_config");
  }

  private static Result open(Route route, ClientOptions options, String finding)
      throws ProviderInitializationException {
    try {
      Engine engine = SocketEngine.open(route.endpoint(), options);
      return new Result(engine, List.of(route.endpoint().toString(), options), finding);
    } catch (HsmException e) {
      String message =
          e.getCause() instanceof IOException failure ? route.explain(failure) : e.getMessage();
      throw new ProviderInitializationException(message, e);
    }
  }

  /** Returns whether the process that started this JVM has chosen the HSM. */
  public static boolean isHosted() {
    return InProcess.find() != null || HostDaemon.instance != null;
  }

  private static Result openHosted(ClusterConfig requested) throws ProviderInitializationException {
    InProcess host = InProcess.find();
    HostDaemon daemon = HostDaemon.instance;
    ClusterConfig entry = hostConfig(requested.identifier());
    ClusterConfig wanted = requested.orDisabledBy(entry);
    Map<String, Object> rules = wanted.rules();
    rules.put("repeats", wanted.retries());

    String finding = null;
    if (!wanted.servers().isEmpty()) {
      finding = "wrong-address";
    } else if (!entry.hasAddress()) {
      finding = "no-configuration";
    }

    try {
      Engine engine =
          host != null
              ? host.open(wanted.identifier(), rules)
              : SocketEngine.open(daemon.endpoint(), daemon.options(wanted));
      return new Result(engine, List.of(host != null ? host : daemon, wanted, rules), finding);
    } catch (HsmException e) {
      throw new ProviderInitializationException(e.getMessage(), e);
    }
  }

  /** Returns a cluster's entry in the configuration file; a host works without a readable file. */
  private static ClusterConfig hostConfig(String identifier) {
    try {
      ConfigFile file = ConfigFile.find(new Home(Home.absolute("The home folder", hostHome)));
      return Objects.requireNonNullElse(
          file == null ? null : file.cluster(identifier), ClusterConfig.NONE);
    } catch (IOException e) {
      Log.LOGGER.log(Level.FINE, "The configuration file is ignored", e);
      return ClusterConfig.NONE;
    }
  }
}
