package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * An HSM on this computer: the home of its daemon, and its cluster's identifier, or null for the
 * daemon's own HSM.
 */
record HsmChoice(Home home, String identifier) {

  /**
   * Chooses by the cluster that the program requests and the one in the configuration file; either
   * may be null.
   */
  static HsmChoice of(Home home, String requested, String configured) throws IOException {
    Map<String, Home> clusters = home.clusters();
    String identifier = requested != null ? requested : configured;
    boolean isLocal = identifier != null && clusters.containsKey(identifier);
    HsmChoice named =
        new HsmChoice(isLocal && home.isEmpty() ? clusters.get(identifier) : home, identifier);
    if (requested != null
        || !isLocal && (clusters.isEmpty() || System.getenv("HSMBRIDGE_CLUSTERS") != null)) {
      return named; // the daemon resolves the identifier
    }

    Map<String, HsmChoice> candidates = new HashMap<>();
    candidates.put("configured_cluster", isLocal ? named : null);
    candidates.put("own_hsm", home.isEmpty() ? null : new HsmChoice(home, null));
    if (clusters.size() == 1) {
      clusters.forEach(
          (name, folder) -> candidates.put("only_cluster", new HsmChoice(folder, name)));
    }

    return Rules.list("default_hsm").stream()
        .map(candidates::get)
        .filter(choice -> choice != null)
        .findFirst()
        .orElse(new HsmChoice(home, null));
  }
}
