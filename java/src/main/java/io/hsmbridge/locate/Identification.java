package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;

/** Recognizes an emulated HSM by its CA or by hsmbridge's variables, without connecting to it. */
public final class Identification {

  private Identification() {}

  /**
   * Returns the home of a test's HSM, if a cluster's CA file is that HSM's {@code caFile()}. It
   * looks only at the path, and so works in a child JVM too.
   */
  public static Optional<Path> testHomeOf(ClusterConfig cluster) {
    return Optional.ofNullable(cluster.hsmCa())
        .map(Path::getParent)
        .filter(folder -> folder.endsWith(Rules.get("file.test_identity")))
        .map(Path::getParent)
        .filter(Identification::isTestHome);
  }

  /** Returns the home of a test's HSM that a parent process has named in {@code HSMBRIDGE_HOME}. */
  public static Optional<Path> inheritedTestHome() {
    try {
      return Optional.ofNullable(Variables.HOME.path()).filter(Identification::isTestHome);
    } catch (IOException e) {
      Log.LOGGER.log(Level.FINE, "HSMBRIDGE_HOME names no test's HSM", e);
      return Optional.empty();
    }
  }

  private static boolean isTestHome(Path folder) {
    return Files.isDirectory(new Home(folder).file("test_identity"));
  }

  /**
   * Returns whether a cluster would be verified only with CAs that hsmbridge has made. Those of a
   * test's HSM or container do not count: a test may replace the CA of its program, and leave
   * production's address.
   *
   * @param ofContainers their CAs in PEM
   */
  public static boolean hasOwnCa(ClusterConfig cluster, Collection<String> ofContainers) {
    try {
      // A login in the developer's terminal says nothing about the servers of a program.
      boolean isOfLogin = !Variables.TLS_CA.isProperty() && Variables.ENDPOINT.get() != null;
      Path named = isOfLogin ? null : Variables.TLS_CA.path();
      Path file = cluster.hsmCa() != null ? cluster.hsmCa() : named;
      if (file == null) {
        return false;
      }

      List<X509Certificate> authorities = TlsCertificates.certificates("hsm_ca_file", file);
      byte[] pem = String.join("\n", ofContainers).getBytes(StandardCharsets.US_ASCII);
      return authorities.stream().allMatch(Identification::isOwn)
          && (pem.length == 0
              || Collections.disjoint(authorities, TlsCertificates.certificates(pem)));
    } catch (IOException | CertificateException e) {
      Log.LOGGER.log(Level.FINE, "The program's CA is not hsmbridge's", e);
      return false;
    }
  }

  private static boolean isOwn(X509Certificate authority) {
    String name = authority.getSubjectX500Principal().getName();
    return name.startsWith("CN=" + Rules.get("server.own_ca_prefix") + " ")
        && !name.startsWith("CN=" + Rules.get("server.test_ca_prefix"));
  }

  /**
   * Returns whether {@code HSMBRIDGE_ENDPOINT} or the file of {@code HSMBRIDGE_CONFIG} has a
   * server.
   */
  public static boolean isNamedByVariables(Server server) {
    try {
      return namedServers().stream().map(Server::canonical).anyMatch(server.canonical()::equals);
    } catch (IOException e) {
      Log.LOGGER.log(Level.FINE, "hsmbridge's variables name no server", e);
      return false;
    }
  }

  private static List<Server> namedServers() throws IOException {
    List<Server> servers = new ArrayList<>();
    Server.ofEndpoint().ifPresent(servers::add);
    if (Variables.CONFIG.get() != null) {
      for (ClusterConfig cluster : ConfigFile.read(Variables.CONFIG.path(), "").clusters()) {
        servers.addAll(cluster.servers());
      }
    }
    return servers;
  }
}
