import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3BaseClientBuilder;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.encryption.s3.S3EncryptionClient;

/** A stand-in for a bucket of S3 on loopback, which stores objects and their metadata. */
final class Bucket implements AutoCloseable {
  static final String NAME = "invoices";

  private record Stored(byte[] body, Map<String, String> metadata) {}

  private final Map<String, Stored> objects = new ConcurrentHashMap<>();
  private final HttpServer server;
  private final S3Client client;
  private final S3AsyncClient asyncClient;

  Bucket() throws IOException {
    System.setProperty("aws.disableEc2Metadata", "true");
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::answer);
    server.start();
    client = onLoopback(S3Client.builder()).build();
    asyncClient = onLoopback(S3AsyncClient.builder()).build();
  }

  private <B extends S3BaseClientBuilder<B, ?>> B onLoopback(B builder) {
    var credentials = AwsBasicCredentials.create("dummy", "dummy");
    return builder
        .endpointOverride(URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
        .region(Region.EU_WEST_1)
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .forcePathStyle(true)
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .serviceConfiguration(S3Configuration.builder().chunkedEncodingEnabled(false).build());
  }

  /** Returns the builder of a client that only lacks its key. The bucket closes its connections. */
  S3EncryptionClient.Builder client() {
    return S3EncryptionClient.builderV4().wrappedClient(client).wrappedAsyncClient(asyncClient);
  }

  /** Returns the stored metadata of an object, which a test may change. */
  Map<String, String> metadata(String key) {
    return objects.get("/" + NAME + "/" + key).metadata();
  }

  static void put(S3Client s3, String key, byte[] content) {
    s3.putObject(request -> request.bucket(NAME).key(key), RequestBody.fromBytes(content));
  }

  static byte[] get(S3Client s3, String key) {
    return s3.getObjectAsBytes(request -> request.bucket(NAME).key(key)).asByteArray();
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (exchange.getRequestMethod().equals("PUT")) {
        objects.put(path, received(exchange));
        exchange.sendResponseHeaders(200, -1);
      } else if (objects.containsKey(path)) {
        send(objects.get(path), exchange);
      } else {
        exchange.sendResponseHeaders(404, -1);
      }
    }
  }

  private static Stored received(HttpExchange exchange) throws IOException {
    Map<String, String> metadata = new HashMap<>();
    for (var header : exchange.getRequestHeaders().entrySet()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (name.startsWith("x-amz-meta-")) {
        metadata.put(name, header.getValue().get(0));
      }
    }
    return new Stored(exchange.getRequestBody().readAllBytes(), metadata);
  }

  private static void send(Stored object, HttpExchange exchange) throws IOException {
    object.metadata().forEach(exchange.getResponseHeaders()::set);
    byte[] body = object.body();
    String range = exchange.getRequestHeaders().getFirst("Range");
    if (range != null) {
      String[] ends = range.substring("bytes=".length()).split("-");
      String sent = "bytes %s-%s/%d".formatted(ends[0], ends[1], body.length);
      exchange.getResponseHeaders().set("Content-Range", sent);
      body = Arrays.copyOfRange(body, Integer.parseInt(ends[0]), Integer.parseInt(ends[1]) + 1);
    }
    exchange.sendResponseHeaders(range == null ? 200 : 206, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    client.close();
    asyncClient.close();
    server.stop(0);
  }
}
