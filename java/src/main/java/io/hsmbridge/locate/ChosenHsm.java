package io.hsmbridge.locate;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * The HSM of this computer that a program uses, as {@code bridge.cluster.default_hsm} chooses it in Python. The daemon
 * of the home finds it by the identifier, which is null for the daemon's own.
 */
record ChosenHsm(Home home, String identifier) {

  private static final String OTHERS = "HSMBRIDGE_CLUSTERS";

  /** Chooses by the cluster that the program names, and the configuration file's for it; either may be null. */
  static ChosenHsm of(Home home, String named, String first) throws IOException {
    Map<String, Home> clusters = clusters(home);
    String identifier = named != null ? named : first;
    if (identifier != null && clusters.containsKey(identifier)) {
      return new ChosenHsm(home.isEmpty() ? clusters.get(identifier) : home, identifier);
    }
    if (named != null || clusters.isEmpty() || System.getenv(OTHERS) != null) {
      return new ChosenHsm(home, identifier);
    }
    if (home.isEmpty() && clusters.size() == 1) {
      identifier = clusters.keySet().iterator().next();
      return new ChosenHsm(clusters.get(identifier), identifier);
    }
    return new ChosenHsm(home, null);
  }

  /** Returns the homes of the clusters in a home, by their identifiers. */
  static Map<String, Home> clusters(Home home) throws IOException {
    Map<String, Home> found = new TreeMap<>();
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(home.folder().resolve("clusters"))) {
      for (Path folder : folders) {
        Home cluster = new Home(folder);
        if (!cluster.isEmpty()) {
          found.put(folder.getFileName().toString(), cluster);
        }
      }
    } catch (NoSuchFileException e) {
      return Map.of();
    }
    return found;
  }
}
