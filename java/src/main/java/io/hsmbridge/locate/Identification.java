package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;

/** Recognizes an hsmbridge by its CA or by hsmbridge's variables, without connecting to it. */
public final class Identification {

  private Identification() {}

  /**
   * Returns whether a cluster would be verified only with CAs that hsmbridge has made. That of a
   * test's HSM does not count: a test may replace the CA of its program, and leave the address.
   */
  public static boolean hasOwnCa(ClusterConfig cluster) {
    try {
      // A login in the developer's terminal says nothing about the servers of a program.
      boolean isOfLogin = !Variables.TLS_CA.isProperty() && Variables.ENDPOINT.get() != null;
      Path named = isOfLogin ? null : Variables.TLS_CA.path();
      Path file = cluster.hsmCa() != null ? cluster.hsmCa() : named;
      return file != null
          && TlsCertificates.certificates("hsm_ca_file", file).stream()
              .allMatch(Identification::isOwn);
    } catch (IOException e) {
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
