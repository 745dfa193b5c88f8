package io.hsmbridge.locate;

import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.TlsEndpoint;
import io.hsmbridge.socket.UnixEndpoint;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** The way to an HSM that was chosen, why others were passed over, and what to do about a failure. */
record Route(Endpoint endpoint, List<String> passedOver, Function<IOException, String> remedy) {

  /**
   * Chooses an endpoint.
   *
   * @param file the configuration file, or null
   * @param byProgram whether the program names the servers, not the file or the settings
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
    SSLContext context = TlsMaterial.context(config, home);
    List<Endpoint> endpoints = new ArrayList<>();
    // The daemon of a cluster on this computer may have ended with the server of AWS's interfaces.
    Home here = config.identifier() == null ? null : ChosenHsm.clusters(home).get(config.identifier());
    boolean startsIt = here != null && !SystemText.isWindows() && Settings.AUTOSTART.flag(true);
    for (Server server : config.servers()) {
      Endpoint endpoint = new TlsEndpoint(server.host(), server.port(), context);
      endpoints.add(startsIt ? new OnDemandEndpoint(endpoint, here) : endpoint);
    }
    TlsRemedy remedy = new TlsRemedy(config.servers().get(0), byProgram, file, home);
    return new Route(new Failover(endpoints), passedOver, remedy::of);
  }

  private static Route socket(Home home, List<String> passedOver) throws IOException {
    UnixEndpoint socket = new UnixEndpoint(home.socket());
    if (socket.refusal() != null) {
      return new Route(socket, passedOver, nowhere -> home.remedy());
    }
    boolean startsIt = Settings.AUTOSTART.flag(true);
    if (!startsIt) {
      passedOver.add("to start a daemon: " + Settings.AUTOSTART + " forbids it");
    }
    return new Route(startsIt ? new OnDemandEndpoint(socket, home) : socket, passedOver, unreachable -> home.remedy());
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
}
