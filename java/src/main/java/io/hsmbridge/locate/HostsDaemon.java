package io.hsmbridge.locate;

import io.hsmbridge.socket.ClientOptions;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.TlsEndpoint;
import io.hsmbridge.socket.UnixEndpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The daemon that the host of this JVM names in place of an engine of its own. All providers of the JVM use it, and no
 * program can lift the rules of its sessions.
 */
public record HostsDaemon(Endpoint endpoint, Map<String, Object> rules) {

  static volatile HostsDaemon named;

  /** Names a daemon on a Unix domain socket; the host calls this. */
  public static void install(Map<String, Object> rules, String socket) {
    named = new HostsDaemon(new UnixEndpoint(Path.of(socket)), rules);
  }

  /** Names a daemon behind TLS, with the certificates of {@link Settings}; the host calls this. */
  public static void install(Map<String, Object> rules, String host, int port) throws IOException {
    named = new HostsDaemon(new TlsEndpoint(host, port, TlsMaterial.context(ClusterConfig.NONE, Home.find())), rules);
  }

  ClientOptions options(ClusterConfig wanted) {
    Map<String, Object> all = new HashMap<>(wanted.rules());
    all.putAll(rules);
    return new ClientOptions(!Boolean.FALSE.equals(wanted.retry()), wanted.identifier(), all);
  }
}
