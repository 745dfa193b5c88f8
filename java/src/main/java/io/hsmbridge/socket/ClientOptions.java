package io.hsmbridge.socket;

import java.time.Duration;
import java.util.Map;

/**
 * Options of the connections with a daemon.
 *
 * @param connectTimeout for one connection, with its TLS handshake and {@code hello}
 * @param requestTimeout for one operation, with all retries
 * @param retry whether to retry operations after a broken connection or if the daemon is busy
 * @param maxConnections how many operations run at the same time; more wait
 * @param cluster the identifier of the HSM's cluster; null for the daemon's own home
 * @param rules options of {@code hello} about the session, such as {@code clear_extraction} and
 *     {@code min_hsms}
 */
public record ClientOptions(
    Duration connectTimeout,
    Duration requestTimeout,
    boolean retry,
    int maxConnections,
    String cluster,
    Map<String, Object> rules) {

  public ClientOptions {
    rules = Map.copyOf(rules);
  }

  /** Uses the default time-outs and number of connections. */
  public ClientOptions(boolean retry, String cluster, Map<String, Object> rules) {
    this(Duration.ofSeconds(10), Duration.ofSeconds(60), retry, 32, cluster, rules);
  }
}
