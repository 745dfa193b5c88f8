package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.socket.ClientOptions;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.SocketEngine;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.logging.Level;
import javax.net.ssl.SSLContext;

/**
 * Finds the HSM of a tree's jar as AWS's provider does: at the servers that the program names, or
 * else at those of {@code etc/cloudhsm-jce.cfg}. No variable and no home takes part.
 */
final class TreeLocator {

  private static final LogConfig DEFAULT_LOG = new LogConfig(null, null, null, null);

  private final Tree tree;
  private final Path path;

  /** Null if it is missing, or if the tree is not hsmbridge's. */
  private final ConfigFile file;

  /** Reads the tree's configuration file; throws if it is there, and cannot be used. */
  TreeLocator(Tree tree) throws IOException {
    this.tree = tree;
    this.path = tree.file("config");
    try {
      this.file = tree.exists() && !Files.notExists(path) ? ConfigFile.read(path, "") : null;
    } catch (IOException e) {
      String tool = "`" + Quoting.forShell(tree.file("tool")) + " ";
      throw new IOException(
          e.getMessage().replace("`hsmbridge configure ", tool)
              + " Correct it, or remove it and write a new one with "
              + tool
              + "-a ADDRESS`.",
          e);
    }
  }

  /** Opens a session; see {@link Locator#find}. */
  Locator.Result open(ClusterConfig wanted, LogConfig logging)
      throws IOException, ProviderInitializationException {
    startLog(logging != null || file == null ? logging : file.logging());
    try {
      return connect(configuration(wanted), !wanted.servers().isEmpty());
    } catch (IOException | ProviderInitializationException | InternalException e) {
      Log.LOGGER.log(Level.SEVERE, "CloudHsmProvider: {0}", e.getMessage());
      throw e;
    }
  }

  /** Starts the log; on the terminal if its file cannot be written, as AWS's client does. */
  private void startLog(LogConfig configured) throws IOException {
    LogConfig log = Objects.requireNonNullElse(configured, DEFAULT_LOG);
    LogConfig onTerminal = new LogConfig("term", null, log.level(), null);
    if (log.file() == null && !tree.exists()) {
      LogSetup.configure(onTerminal, null);
      return;
    }
    try {
      LogSetup.configure(log, tree.file("log"));
    } catch (IOException e) {
      LogSetup.configure(onTerminal, null);
      Log.LOGGER.warning(
          tree.advice("log", Objects.requireNonNullElse(log.file(), tree.file("log"))));
    }
  }

  /** Completes the program's configuration from the file; throws unless the result has servers. */
  private ClusterConfig configuration(ClusterConfig wanted)
      throws IOException, ProviderInitializationException {
    ClusterConfig entry = file == null ? null : file.cluster(wanted.identifier());
    if (!wanted.servers().isEmpty()) {
      // What the configure tool writes is the client's, and so holds for a cluster that only the
      // program knows too.
      ClusterConfig settings = entry != null || file == null ? entry : file.cluster(null);
      return settings == null ? wanted : wanted.orElse(settings);
    }

    if (!tree.exists()) {
      throw new ProviderInitializationException(
          "This jar is a part of hsmbridge's client, which is not in "
              + tree.root()
              + ". It never reads the files of AWS's client. Mount or install hsmbridge's client there, or"
              + " build the program with AWS's jar.",
          null);
    }
    if (file == null) {
      throw new IOException(tree.advice("no_file", path));
    }
    if (entry == null && file.clusters().stream().anyMatch(ClusterConfig::hasAddress)) {
      throw new ProviderInitializationException(
          "The configuration file "
              + path
              + " has no cluster "
              + wanted.identifier()
              + ". Add it with `"
              + Quoting.forShell(tree.file("tool"))
              + " add-cluster --cluster-id "
              + Quoting.forShell(wanted.identifier())
              + "`.",
          null);
    }
    if (entry == null || !entry.hasAddress()) {
      throw file.unconfigured(Quoting.forShell(tree.file("tool")));
    }
    return wanted.orElse(entry);
  }

  private Locator.Result connect(ClusterConfig config, boolean byProgram)
      throws IOException, ProviderInitializationException {
    Path ca = config.hsmCa() != null ? config.hsmCa() : defaultCa();
    SSLContext context =
        TlsCertificates.context(authorities(ca), config.clientCertificate(), config.clientKey());
    List<ServerEndpoint> servers =
        config.servers().stream().map(server -> new ServerEndpoint(server, context)).toList();
    Endpoint endpoint = new Failover(servers, failure -> remedy(failure, ca, byProgram));

    // The daemon gets no identifier: only the addresses decide.
    ClientOptions options = new ClientOptions(config.retries(), null, config.rulesWithSwitches());
    try {
      Engine engine = SocketEngine.open(endpoint, options);
      Log.LOGGER.log(Level.INFO, "Connected to {0}.", endpoint);
      return new Locator.Result(engine, List.of(endpoint.toString(), options), null);
    } catch (HsmException e) {
      String message =
          e.getCause() instanceof IOException failure
              ? endpoint.remedy(failure) + " Tried " + failure.getMessage() + "."
              : e.getMessage();
      throw new ProviderInitializationException(message, e);
    }
  }

  private Path defaultCa() throws ProviderInitializationException {
    if (!tree.exists()) {
      throw new ProviderInitializationException(
          "Name the cluster's CA with withHsmCAFilePath: hsmbridge's client is"
              + " not in "
              + tree.root()
              + ", and this jar never reads the files of AWS's client.",
          null);
    }
    return tree.file("ca");
  }

  private List<X509Certificate> authorities(Path ca) throws IOException {
    try {
      return TlsCertificates.certificates("hsm_ca_file", ca);
    } catch (IOException e) {
      throw new IOException(e.getMessage() + " " + tree.advice("no_ca", ca), e);
    }
  }

  private String remedy(IOException failure, Path ca, boolean byProgram) {
    return switch (TlsRemedy.Cause.of(failure)) {
      case FOREIGN_CA, OTHER_HOST -> tree.advice("foreign_ca", ca);
      case CLIENT_REFUSED -> tree.advice("no_certificate", path);
      case NO_ANSWER ->
          byProgram
              ? "No HSM answers. Start the HSM or its container, or correct the program's CloudHsmProviderConfig."
              : tree.advice("no_answer", path);
    };
  }
}
