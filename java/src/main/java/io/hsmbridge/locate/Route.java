package io.hsmbridge.locate;

import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.TlsEndpoint;
import io.hsmbridge.socket.UnixEndpoint;
import io.hsmbridge.socket.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/**
 * The way to an HSM that was chosen, and what to say if it fails.
 *
 * @param passedOver other ways, with the reasons why they were not chosen
 * @param remedy returns what to do about a failure
 */
record Route(Endpoint endpoint, List<String> passedOver, Function<IOException, String> remedy) {

  /**
   * Chooses an endpoint.
   *
   * @param file the configuration file, or null
   * @param byProgram whether the program names the servers, not the file
   * @return the configured servers; without any, the socket of the home
   * @throws IOException if a file of certificates or keys cannot be read
   */
  static Route choose(Home home, ConfigFile file, ClusterConfig config, boolean byProgram) throws IOException {
    List<String> passedOver = new ArrayList<>();
    passedOver.add("an engine in this JVM: there is none, since Python did not start it");
    if (!config.servers().isEmpty()) {
      return servers(home, file, config, byProgram, passedOver);
    }
    passedOver.add(
        file == null
            ? "the configuration file " + home.configFile() + ": there is none"
            : "the configuration file " + file.path() + ": it names no server"
                + (config.identifier() == null ? "" : " of the cluster " + config.identifier()));
    return socket(home, passedOver);
  }

  private static Route servers(
      Home home, ConfigFile file, ClusterConfig config, boolean byProgram, List<String> passedOver)
      throws IOException {
    SSLContext context = TlsMaterial.context(config.orElse(elsewhere(home)));
    List<Endpoint> endpoints = new ArrayList<>();
    // The daemon of a cluster on this computer may have ended with the server of AWS's interfaces.
    Home here = config.identifier() == null ? null : ChosenHsm.clusters(home).get(config.identifier());
    boolean startsIt = here != null && Settings.AUTOSTART.flag(true);
    for (Server server : config.servers()) {
      Endpoint endpoint = new TlsEndpoint(server.host(), server.port(), context);
      endpoints.add(startsIt ? new OnDemandEndpoint(endpoint, here) : endpoint);
    }
    TlsRemedy remedy = new TlsRemedy(config.servers().get(0), byProgram ? null : file, home);
    return new Route(new Failover(endpoints), passedOver, remedy::of);
  }

  /** Returns the certificates to use if neither the program nor the file names any. */
  static ClusterConfig elsewhere(Home home) throws IOException {
    Path ca = Settings.TLS_CA.path();
    return new ClusterConfig(
        null,
        ca == null ? home.ca() : ca,
        Settings.TLS_CERT.path(),
        Settings.TLS_KEY.path(),
        List.of(),
        null,
        null,
        null);
  }

  private static Route socket(Home home, List<String> passedOver) throws IOException {
    String refusal = home.socketRefusal();
    if (refusal != null) {
      return new Route(
          new Nowhere(home.socket(), refusal),
          passedOver,
          nowhere -> "Move the home to a folder with a shorter path, and name that in HSMBRIDGE_HOME.");
    }
    Endpoint socket = new UnixEndpoint(home.socket());
    boolean startsIt = Settings.AUTOSTART.flag(true);
    if (!startsIt) {
      passedOver.add("to start a daemon: " + Settings.AUTOSTART + " forbids it");
    }
    return new Route(
        startsIt ? new OnDemandEndpoint(socket, home) : socket,
        passedOver,
        unreachable -> home.remedy());
  }

  /** Says what to do, what was tried, and why it failed. */
  String failed(IOException failure) {
    // With several servers, the reason names them already.
    String reason = endpoint.reason(failure);
    String tried = (reason.contains(endpoint.toString()) ? "" : endpoint + ": ") + reason;
    StringBuilder message = new StringBuilder(remedy.apply(failure)).append("\nNo HSM can be reached. Tried:");
    int number = 0;
    for (String each : passedOver) {
      message.append("\n(").append(++number).append(") ").append(each);
    }
    return message.append("\n(").append(++number).append(") ").append(tried).toString();
  }

  /** A socket that the JDK cannot connect to. */
  private record Nowhere(Path socket, String reason) implements Endpoint {

    @Override
    public Wire connect(Duration timeout) throws IOException {
      throw new IOException(reason);
    }

    @Override
    public String toString() {
      return "the socket " + socket;
    }
  }
}
