package io.hsmbridge.locate;

import io.hsmbridge.socket.ClientOptions;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.LocalEndpoint;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;

/**
 * The daemon that all providers of a hosted JVM use instead of the host's engine; no program can
 * lift its rules.
 */
public record HostDaemon(Endpoint endpoint, Map<String, Object> rules) {

  static volatile HostDaemon instance;

  /** Selects a daemon by its socket, or the port file beside that; the host calls this. */
  public static void install(Map<String, Object> rules, String socket) {
    Path path = Path.of(socket);
    Endpoint endpoint = new LocalEndpoint(path, path.resolveSibling(Rules.get("file.port")));
    instance = new HostDaemon(endpoint, rules);
  }

  /** Selects a daemon over TLS, with the certificates of {@link Variables}; the host calls this. */
  public static void install(Map<String, Object> rules, String host, int port) throws IOException {
    SSLContext context = TlsCertificates.context(ClusterConfig.NONE, Home.find());
    instance = new HostDaemon(new ServerEndpoint(new Server(host, port), context), rules);
  }

  ClientOptions options(ClusterConfig config) {
    Map<String, Object> all = new HashMap<>(config.rules());
    all.putAll(rules);
    return new ClientOptions(config.retries(), config.identifier(), all);
  }
}
