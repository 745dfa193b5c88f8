package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Identification;
import io.hsmbridge.locate.Server;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Tells the servers that a test may dial from those that could be production's. */
public final class OwnServers {

  /** The CA of each running container, in PEM, by {@code HOST:PORT}. */
  private static final Map<String, String> STARTED =
      JvmWide.value("started servers", ConcurrentHashMap::new);

  private OwnServers() {}

  /** Notes an hsmbridge that the tests have started. */
  public static void add(String host, int port, String authority) {
    STARTED.put(new Server(host, port).canonical(), authority);
  }

  /** Notes that it has ended. */
  public static void remove(String host, int port) {
    STARTED.remove(new Server(host, port).canonical());
  }

  /** Returns those servers of a program's configuration that are known to be hsmbridge's. */
  static List<Server> in(ClusterConfig cluster) {
    if (cluster.servers().isEmpty() || Identification.hasOwnCa(cluster, STARTED.values())) {
      return cluster.servers();
    }
    return cluster.servers().stream().filter(OwnServers::isOwn).toList();
  }

  private static boolean isOwn(Server server) {
    return STARTED.containsKey(server.canonical())
        || Identification.isNamedByVariables(server)
        || isOfEndpoint(server);
  }

  /** The clusters of an endpoint can have a CA that the test has made. */
  private static boolean isOfEndpoint(Server server) {
    return server.port() == Server.DEFAULT_PORT
        && HsmCommand.ENDPOINTS.values().stream()
            .map(endpoint -> endpoint.apply("addresses").get("addresses"))
            .anyMatch(addresses -> List.of(addresses.split(" ")).contains(server.host()));
  }
}
