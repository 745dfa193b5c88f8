package io.hsmbridge.testcontainers;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.model.Info;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.dockerclient.DockerClientProviderStrategy;
import org.testcontainers.dockerclient.TransportConfig;

/**
 * As much of Docker's API, on loopback, as Testcontainers needs to start an HSM and applications.
 * Nothing runs in the containers. As Docker Engine does, it publishes the HSM at new ports whenever
 * its gateway is in another network: the first by priority, and then by name.
 */
final class StandInDocker {

  /** How an engine behaves when the HSM joins a network. */
  enum Kind {
    KNOWS_PRIORITIES,
    MOVES_PORTS,
    LOSES_PORTS
  }

  static final String HSM_IMAGE = "hsm:1";

  /** Testcontainers keeps one client for the JVM. */
  static final StandInDocker INSTANCE = new StandInDocker();

  private static final String LOGIN =
      """
      export HSM_USER=app
      HSMBRIDGE_ENDPOINT=172.17.0.2:2223
      HSMBRIDGE_TLS_CA_DATA=none
      -----BEGIN CERTIFICATE-----
      none
      -----END CERTIFICATE-----
      """;
  private static final String STATE =
      """
      {"Running": %s, "Paused": false, "ExitCode": 0, "StartedAt": "2020-01-01T00:00:00Z",
       "FinishedAt": "2020-01-01T00:00:01Z"}""";

  private final Map<String, Integer> priorities = new TreeMap<>();
  private Kind kind = Kind.MOVES_PORTS;
  private String gateway;
  private int apiPort = 40_000;
  private String report = "";
  private String lastCheck;

  private StandInDocker() {
    try {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.createContext("/", this::serve);
      server.start();
      becomeTheOnlyEngine(URI.create("tcp://127.0.0.1:" + server.getAddress().getPort()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** With any of its settings, Testcontainers might still choose a developer's real engine. */
  private static void becomeTheOnlyEngine(URI address) throws ReflectiveOperationException {
    Field strategy = DockerClientFactory.class.getDeclaredField("strategy");
    strategy.setAccessible(true);
    strategy.set(
        DockerClientFactory.instance(),
        new DockerClientProviderStrategy() {
          @Override
          public String getDescription() {
            return "a stand-in";
          }

          @Override
          public TransportConfig getTransportConfig() {
            return TransportConfig.builder().dockerHost(address).build();
          }

          @Override
          public Info getInfo() {
            return getDockerClient().infoCmd().exec();
          }
        });
  }

  synchronized void behaveAs(Kind chosen) {
    kind = chosen;
  }

  /** Makes {@code report --check} print this and fail; it passes if this is empty. */
  synchronized void failCheckWith(String json) {
    report = json;
  }

  /** Returns the request that has last run {@code report --check}. */
  synchronized String lastCheck() {
    return lastCheck;
  }

  synchronized int apiPort() {
    return apiPort;
  }

  synchronized int hsmPort() {
    return apiPort + 1;
  }

  /** Does what {@code docker network disconnect} does to the HSM. */
  synchronized void disconnect(String network) {
    priorities.remove(network);
    chooseGateway();
  }

  private void connect(String network, int priority) {
    priorities.put(network, priority);
    chooseGateway();
  }

  private void chooseGateway() {
    String first = priorities.keySet().stream().max(Comparator.comparing(priorities::get)).get();
    if (!first.equals(gateway)) {
      gateway = first;
      apiPort += 2;
    }
  }

  private synchronized void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath().replaceFirst("^/v[\\d.]+", "");
      byte[] answer = answer(path, new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      exchange.sendResponseHeaders(200, answer.length == 0 ? -1 : answer.length);
      exchange.getResponseBody().write(answer);
    }
  }

  private byte[] answer(String path, String request) {
    String[] words = path.split("/");
    if (path.matches("/exec/\\w+/start")) {
      byte[] output = (words[2].equals("login") ? LOGIN : report + "\n").getBytes(UTF_8);
      ByteBuffer frame = ByteBuffer.allocate(8 + output.length);
      return frame.putInt(1 << 24).putInt(output.length).put(output).array();
    }

    String json =
        switch (words.length > 3 ? words[1] + " " + words[3] : path) {
          case "/info" -> "{\"OSType\": \"linux\", \"MemTotal\": 1, \"Architecture\": \"any\"}";
          case "/version" -> "{\"Version\": \"27.0.0\", \"Arch\": \"any\"}";
          case "/containers/json", "/images/json", "/networks" -> "[]";
          case "/volumes" -> "{\"Volumes\": []}";
          case "/volumes/create" -> "{\"Name\": \"tree\"}";
          case "/containers/create" -> "{\"Id\": \"" + create(request) + "\"}";
          case "images json" ->
              "{\"Created\": \"2020-01-01T00:00:00Z\", \"Architecture\": \"any\"}";
          case "containers json" -> describe(words[2]);
          case "containers logs" -> "";
          case "containers exec" -> createExec(request);
          case "exec json" ->
              "{\"ExitCode\": %d}".formatted(words[2].equals("check") && !report.isEmpty() ? 3 : 0);
          case "networks connect" -> {
            boolean isLast = kind == Kind.KNOWS_PRIORITIES && request.contains("\"GwPriority\":-1");
            connect(words[2], isLast ? -1 : 0);
            yield "";
          }
          default -> "{\"Name\": \"" + words[words.length - 1] + "\"}";
        };
    return json.getBytes(UTF_8);
  }

  /** Of the HSM's commands, only that for resets cannot be started. */
  private String createExec(String request) {
    if (request.contains("\"control\"")) {
      return "";
    }
    if (request.contains("\"--check\"")) {
      lastCheck = request;
      return "{\"Id\": \"check\"}";
    }
    return request.contains("\"report\"") ? "{\"Id\": \"report\"}" : "{\"Id\": \"login\"}";
  }

  /** Returns the identifier of a new container. */
  private String create(String request) {
    if (request.contains("install-client")) {
      return "installer";
    }
    if (!request.contains(HSM_IMAGE)) {
      return "application";
    }
    priorities.clear();
    connect("bridge", 0);
    return "hsm";
  }

  private String describe(String container) {
    String ports =
        """
        "4566/tcp": [{"HostPort": "%d"}], "2223/tcp": [{"HostPort": "%d"}]"""
            .formatted(apiPort(), hsmPort());
    if (kind == Kind.LOSES_PORTS && !gateway.equals("bridge")) {
      ports = "";
    }
    String networks =
        priorities.keySet().stream()
            .map("\"%s\": {\"IPAddress\": \"172.17.0.2\"}"::formatted)
            .collect(Collectors.joining(","));

    return """
        {"Id": "%s", "Name": "/any", "State": %s, "Config": {}, "HostConfig": {},
         "NetworkSettings": {"Ports": {%s}, "Networks": {%s}}}"""
        .formatted(container, STATE.formatted(!container.equals("installer")), ports, networks);
  }
}
