package io.hsmbridge.locate;

import io.hsmbridge.socket.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** The chosen endpoint, the reasons why others were skipped, and the remedy for a failure. */
record Route(Endpoint endpoint, List<String> skipped, Function<IOException, String> remedy) {

  private static final String NOT_HOSTED =
      "an engine in this JVM: there is none, since Python did not start it";

  /** Returns the route to the configured servers; throws if a certificate or key cannot be read. */
  static Route toServers(Home home, ClusterConfig config, TlsRemedy remedy) throws IOException {
    SSLContext context = TlsCertificates.context(config, home);
    List<Endpoint> endpoints = new ArrayList<>();
    // The daemon of a cluster on this computer may have ended together with the server of AWS's
    // API.
    Home local = config.identifier() == null ? null : home.clusters().get(config.identifier());
    boolean autostart = local != null && Variables.AUTOSTART.flag(true);
    for (Server server : config.servers()) {
      Endpoint endpoint = new ServerEndpoint(server, context);
      endpoints.add(autostart ? new OnDemandEndpoint(endpoint, local) : endpoint);
    }
    return new Route(new Failover(endpoints, remedy::of), List.of(NOT_HOSTED), remedy::of);
  }

  /** Returns the route to the daemon of a home; the configuration file may be null. */
  static Route toHome(
      Home home, ConfigFile file, String identifier, Locator.EmptyHomeRemedy ifEmpty)
      throws IOException {
    List<String> skipped = new ArrayList<>(List.of(NOT_HOSTED));
    skipped.add("the configuration file " + whySkipped(home, file, identifier));

    Endpoint daemon = home.endpoint();
    boolean autostart = Variables.AUTOSTART.flag(true);
    if (!autostart) {
      skipped.add("to start a daemon: " + Variables.AUTOSTART + " forbids it");
    }

    return new Route(
        autostart ? new OnDemandEndpoint(daemon, home) : daemon,
        skipped,
        failure -> home.remedy(ifEmpty));
  }

  private static String whySkipped(Home home, ConfigFile file, String identifier) {
    if (file == null) {
      return home.file("java_config") + ": there is none";
    }
    if (identifier == null) {
      return file.path() + ": it names no server";
    }
    return file.path() + ": it names no server of the cluster " + identifier;
  }

  /** Returns the remedy for a failure, followed by all that was tried. */
  String explain(IOException failure) {
    String reason = endpoint.reason(failure);
    List<String> attempts = new ArrayList<>(skipped);
    // With several servers, the reason names them already.
    attempts.add((reason.contains(endpoint.toString()) ? "" : endpoint + ": ") + reason);

    StringBuilder message =
        new StringBuilder(remedy.apply(failure)).append("\nNo HSM can be reached. Tried:");
    for (int i = 0; i < attempts.size(); i++) {
      message.append("\n(" + (i + 1) + ") " + attempts.get(i));
    }
    return message.toString();
  }
}
