package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.LogConfig;
import io.hsmbridge.locate.Server;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Checks and converts the values of a program's configuration; null means "not set". */
final class ConfigValues {

  private ConfigValues() {}

  static String notBlank(String method, String value) {
    if (value != null && value.isBlank()) {
      throw Outbox.failed(
          method,
          Refusal.ofAnyProvider(
              new IllegalArgumentException(
                  method + ": the value is empty; leave the call out, or give one.")));
    }
    return value;
  }

  static String oneOf(String method, String value, List<String> allowed) {
    if (value != null && !allowed.contains(value.toLowerCase(Locale.ROOT))) {
      throw Outbox.failed(
          method,
          Refusal.ofAnyProvider(
              new IllegalArgumentException(
                  method
                      + ": \""
                      + value
                      + "\" is not one of "
                      + String.join(", ", allowed)
                      + ".")));
    }
    return value;
  }

  /** Converts a cluster for {@link io.hsmbridge.locate.Locator}. */
  static ClusterConfig cluster(CloudHsmCluster cluster) {
    List<Server> servers =
        cluster.getServers().stream()
            .map(server -> new Server(server.getHostIP(), server.getPort()))
            .toList();

    // The option switches the check off, as `disable_key_availability_check` does in the
    // configuration file.
    Boolean availabilityOff = cluster.getOptions().get(OptionalParameters.KEY_AVAILABILITY_CHECK);

    return new ClusterConfig(
        cluster.getClusterUniqueIdentifier(),
        path(cluster.getHsmCAFilePath()),
        null,
        null,
        servers,
        availabilityOff == null ? null : Boolean.valueOf(!availabilityOff),
        null,
        null,
        List.of());
  }

  static LogConfig logging(CloudHsmLoggingConfig logging) {
    if (logging == null) {
      return null;
    }
    return new LogConfig(
        lower(logging.getLogType()),
        path(logging.getLogFile()),
        lower(logging.getLogLevel()),
        lower(logging.getLogInterval()));
  }

  private static Path path(String path) {
    return path == null ? null : Path.of(path);
  }

  private static String lower(String value) {
    return value == null ? null : value.toLowerCase(Locale.ROOT);
  }
}
