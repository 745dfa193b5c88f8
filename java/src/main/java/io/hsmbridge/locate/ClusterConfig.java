package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A cluster's servers and certificates, and the rules of its sessions. Null means that a value is
 * not configured.
 *
 * @param servers in the order in which they are tried; empty for the socket in the home
 * @param availabilityCheck whether a token key must be on two HSMs
 * @param clearExtraction false to get no keys in clear, even if the HSM allows it
 * @param retry whether to retry operations that were throttled or lost their connection
 * @param switches the protocol's names of the switches that are on; they apply in a tree, and with
 *     a test's HSM
 */
public record ClusterConfig(
    String identifier,
    Path hsmCa,
    Path clientCertificate,
    Path clientKey,
    List<Server> servers,
    Boolean availabilityCheck,
    Boolean clearExtraction,
    Boolean retry,
    List<String> switches) {

  public static final ClusterConfig NONE =
      new ClusterConfig(null, null, null, null, List.of(), null, null, null, List.of());

  public ClusterConfig {
    servers = List.copyOf(servers);
    switches = List.copyOf(switches);
  }

  static ClusterConfig of(Server server) {
    return new ClusterConfig(null, null, null, null, List.of(server), null, null, null, List.of());
  }

  /** Returns whether a server still has the host name with which AWS's package ships its file. */
  boolean hasPlaceholder() {
    return servers.stream().anyMatch(server -> server.host().equals(Rules.get("tree.no_address")));
  }

  /** Returns whether there are servers, and all of them have a real host name. */
  boolean hasAddress() {
    return !servers.isEmpty() && !hasPlaceholder();
  }

  /** Returns this cluster with only some of its servers. */
  public ClusterConfig withServers(List<Server> kept) {
    return new ClusterConfig(
        identifier,
        hsmCa,
        clientCertificate,
        clientKey,
        kept,
        availabilityCheck,
        clearExtraction,
        retry,
        switches);
  }

  /** Returns only the rules of the sessions, for whichever HSM is the default one. */
  public ClusterConfig withoutAddress() {
    return new ClusterConfig(
        null, null, null, null, List.of(), availabilityCheck, clearExtraction, retry, switches);
  }

  /** Fills the gaps of a program's configuration, which has no client certificate, from another. */
  ClusterConfig orElse(ClusterConfig other) {
    return new ClusterConfig(
        first(identifier, other.identifier),
        first(hsmCa, other.hsmCa),
        other.clientCertificate,
        other.clientKey,
        servers.isEmpty() ? other.servers : servers,
        first(availabilityCheck, other.availabilityCheck),
        first(clearExtraction, other.clearExtraction),
        first(retry, other.retry),
        other.switches);
  }

  /**
   * Disables the availability check and retries if the file does, unless the program has set them.
   */
  ClusterConfig orDisabledBy(ClusterConfig file) {
    Boolean check = Boolean.FALSE.equals(file.availabilityCheck) ? Boolean.FALSE : null;
    return orElse(
        new ClusterConfig(null, null, null, null, List.of(), check, null, file.retry, List.of()));
  }

  /** Returns the rules of a session in the engine's format. */
  Map<String, Object> rules() {
    Map<String, Object> rules = new HashMap<>();
    if (availabilityCheck != null) {
      rules.put("min_hsms", availabilityCheck ? 2L : 1L);
    }
    if (Boolean.FALSE.equals(clearExtraction)) {
      rules.put("clear_extraction", false);
    }
    if (Variables.AS_AWS.get() != null) {
      rules.put("as_aws", Variables.AS_AWS.get());
    }
    if (!Variables.ofRun().isEmpty()) {
      rules.put("run_variables", Variables.ofRun());
    }
    return rules;
  }

  /** Returns the rules of a client that has its own switches, as AWS's client has. */
  Map<String, Object> rulesWithSwitches() {
    Map<String, Object> rules = rules();
    rules.put("component", Tree.COMPONENT);
    switches.forEach(name -> rules.put(name, true));
    return rules;
  }

  boolean retries() {
    return !Boolean.FALSE.equals(retry);
  }

  private static <T> T first(T one, T other) {
    return one != null ? one : other;
  }
}
