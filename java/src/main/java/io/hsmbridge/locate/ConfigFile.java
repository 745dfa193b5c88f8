package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.json.Json;
import io.hsmbridge.json.JsonNode;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The file {@code cloudhsm-jce.cfg}. {@link Rules} has its keys and their types; unknown keys are
 * ignored.
 *
 * @param disabled the clusters whose servers all have {@code "enable": false}
 * @param logging null if the file does not mention logging
 */
record ConfigFile(
    Path path, List<ClusterConfig> clusters, List<ClusterConfig> disabled, LogConfig logging) {

  private static final int MAX_BYTES = Integer.parseInt(Rules.get("config.max_bytes"));

  /**
   * Reads and checks the file that the user names, or else the home's; null if none is named and
   * the home has none.
   */
  static ConfigFile find(Home home) throws IOException {
    Path named = Variables.CONFIG.path();
    Path path = named != null ? named : home.file("java_config");

    try {
      return read(
          path, " Name a readable one in HSMBRIDGE_CONFIG, or another home in HSMBRIDGE_HOME.");
    } catch (NoSuchFileException e) {
      if (named == null) {
        return null;
      }
      throw new IOException(
          "The configuration file "
              + named
              + ", which "
              + Variables.CONFIG
              + " names, is not there."
              + " Write it with `hsmbridge configure -a ADDRESS --config "
              + Quoting.forShell(named)
              + "`, or unset "
              + Variables.CONFIG
              + ".",
          e);
    }
  }

  /**
   * Reads and checks a file.
   *
   * @param remedy ends the message for a file that is there, and cannot be read
   * @throws NoSuchFileException if it is not there
   */
  static ConfigFile read(Path path, String remedy) throws IOException {
    byte[] content;
    try (InputStream file = Files.newInputStream(path)) {
      content = file.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw e;
    } catch (IOException e) {
      throw new IOException(
          "The configuration file "
              + path
              + " cannot be read ("
              + (e instanceof AccessDeniedException ? "permission denied" : e.getMessage())
              + ")."
              + remedy,
          e);
    }

    if (content.length > MAX_BYTES) {
      throw new IOException(
          "The configuration file " + path + " is longer than " + MAX_BYTES + " bytes.");
    }

    JsonNode root = Json.parse(path, content);
    checkObject(root, "the file", "ROOT");
    return of(path, root);
  }

  /** Returns what AWS's provider throws if nobody has run the tool that writes the address. */
  InternalException unconfigured(String tool) {
    return new InternalException(
        "Unexpected error with the Provider: " + Rules.error("no_address", path, tool), null);
  }

  /** Checks the members that the rule of a key lists. */
  private static void checkObject(JsonNode object, String name, String key) throws IOException {
    object.members(name);
    for (String member : Rules.items(key)) {
      if (!Rules.get("key." + member).equals("any") && object.member(member) != null) {
        checkMember(object, member);
      }
    }
  }

  private static void checkMember(JsonNode object, String key) throws IOException {
    JsonNode node = object.member(key);
    switch (Rules.list("key." + key).get(0)) {
      case "object" -> checkObject(node, "\"" + key + "\"", key);
      case "list" -> {
        for (JsonNode element : object.elements(key)) {
          checkObject(element, "an element of \"" + key + "\"", key);
        }
      }
      case "flag" -> object.flag(key);
      case "path" -> require(!object.text(key).isBlank(), node, "empty_path", key);
      case "host" ->
          require(
              object.text(key).matches(Server.HOST), node, "host", ": \"" + node.value() + "\"");
      case "port" -> require(Server.isPort(object.number(key)), node, "port", Server.LAST_PORT);
      case "choice" ->
          require(
              Rules.items(key).contains(object.text(key)),
              node,
              "choice",
              key,
              String.join(", ", Rules.items(key)),
              node.value());
      default -> object.text(key);
    }
  }

  private static void require(boolean condition, JsonNode node, String error, Object... values)
      throws IOException {
    if (!condition) {
      throw node.error(Rules.error(error, values));
    }
  }

  private static ConfigFile of(Path path, JsonNode root) throws IOException {
    List<ClusterConfig> clusters = new ArrayList<>();
    List<ClusterConfig> disabled = new ArrayList<>();
    for (JsonNode entry : root.elements("clusters")) {
      JsonNode node = entry.member("cluster");
      require(node != null, entry, "no_cluster");
      ClusterConfig cluster = readCluster(node);
      String name = cluster.identifier();

      boolean isNew =
          clusters.stream().noneMatch(other -> Objects.equals(other.identifier(), name));
      require(isNew, node, name == null ? "unnamed_clusters" : "same_cluster", name);
      clusters.add(cluster);
      if (cluster.servers().isEmpty() && !node.elements("servers").isEmpty()) {
        disabled.add(cluster);
      }
    }

    JsonNode log = root.member("logging");
    return new ConfigFile(
        path,
        clusters,
        disabled,
        log == null
            ? null
            : new LogConfig(
                log.text("log_type"),
                path(log, "log_file"),
                log.text("log_level"),
                log.text("log_interval")));
  }

  private static ClusterConfig readCluster(JsonNode node) throws IOException {
    Path certificate = null;
    Path key = null;
    for (String pair : Rules.list("config.client_files")) {
      String[] names = pair.split(" ");
      Path[] files = {path(node, names[0]), path(node, names[1])};
      require(files[0] == null == (files[1] == null), node, "half_pair", names[0], names[1]);
      if (certificate == null) {
        certificate = files[0];
        key = files[1];
      }
    }

    List<Server> servers = new ArrayList<>();
    for (JsonNode server : node.elements("servers")) {
      require(server.text("hostname") != null, server, "host", "");
      Long port = server.number("port");
      if (!Boolean.FALSE.equals(server.flag("enable"))) {
        servers.add(
            new Server(
                server.text("hostname"), port == null ? Server.DEFAULT_PORT : port.intValue()));
      }
    }

    JsonNode options =
        Objects.requireNonNullElse(
            node.member("options"), new JsonNode(node.source(), 0, Map.of()));
    Boolean noCheck = options.flag("disable_key_availability_check");
    String retry = options.text("default_retry_mode");
    List<String> switches = new ArrayList<>();
    for (String pair : Rules.list("config.switches")) {
      String[] names = pair.split(" ");
      if (Boolean.TRUE.equals(options.flag(names[0]))) {
        switches.add(names[1]);
      }
    }

    return new ClusterConfig(
        node.text("cluster_id"),
        path(node, "hsm_ca_file"),
        certificate,
        key,
        servers,
        noCheck == null ? null : Boolean.valueOf(!noCheck),
        options.flag("enable_clear_key_extraction_in_software"),
        retry == null ? null : Boolean.valueOf(retry.equals("standard")),
        switches);
  }

  /** Returns a member as a path; a relative one begins at the folder of the file. */
  private static Path path(JsonNode object, String key) throws IOException {
    try {
      return object.text(key) == null ? null : object.source().resolveSibling(object.text(key));
    } catch (InvalidPathException e) {
      throw object.member(key).error(SystemText.invalidPath("\"" + key + "\"", e));
    }
  }

  /** Returns the cluster of an identifier, or for null the first one; null if there is none. */
  ClusterConfig cluster(String identifier) {
    return clusters.stream()
        .filter(each -> identifier == null || identifier.equals(each.identifier()))
        .findFirst()
        .orElse(null);
  }

  /**
   * Refuses a file that names servers, but no usable one for a cluster: the program must not get
   * the local HSM.
   */
  void requireRoute(String identifier) throws IOException, ProviderInitializationException {
    ClusterConfig cluster = cluster(identifier);
    if (cluster == null && clusters.stream().anyMatch(other -> !other.servers().isEmpty())) {
      String known =
          clusters.stream()
              .map(
                  other ->
                      other.identifier() == null
                          ? "one without \"cluster_id\""
                          : other.identifier())
              .collect(Collectors.joining(", "));
      throw new ProviderInitializationException(
          "The configuration file "
              + path
              + " names no server of the cluster "
              + identifier
              + "; it has: "
              + known
              + ". Correct the identifier, or add the cluster with `hsmbridge configure add-cluster`.",
          null);
    }

    if (cluster != null && cluster.hasPlaceholder()) {
      throw unconfigured("hsmbridge configure --config " + Quoting.forShell(path));
    }
    if (disabled.contains(cluster)) {
      throw new IOException(
          "In the configuration file "
              + path
              + " all servers of the cluster"
              + (cluster.identifier() == null ? "" : " " + cluster.identifier())
              + " have \"enable\": false. Set it to true for one, or leave \"servers\" empty to use the HSM of the home.");
    }
  }
}
