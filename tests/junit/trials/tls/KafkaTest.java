import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.testing.TestHsm;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Kafka broker with TLS, as in its guide "Encryption and Authentication using SSL". */
class KafkaTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path folder;

  @Test
  void servesWithItsOwnFile() throws Exception {
    assertEquals("Two books", sendAndReceive(System.getProperty("hsmbridge.keystore.broker")));

    Application.assertHsmDid("sign", "rsa");
    assertEquals(Set.of(), TestHsm.current().operations("issuing").keySet());
  }

  @Test
  void servesWithSeveralPairs() throws Exception {
    sendAndReceive(System.getProperty("hsmbridge.keystore.with-ca"));
  }

  private String sendAndReceive(String keystore) throws Exception {
    Security.addProvider(Application.HSM);
    int port = freePort();
    var broker = new KafkaRaftServer(formatted(settings(port, keystore)), Time.SYSTEM);

    Properties client = trusting();
    client.put("bootstrap.servers", Peer.HOST + ":" + port);
    client.put("security.protocol", "SSL");
    try {
      broker.startup();
      send(client, "Two books");
      assertTrue(Conduct.agreesTo("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", port));
      assertFalse(Conduct.agreesTo(Conduct.RSA_KEY_EXCHANGE, port));
      return receive(client);
    } finally {
      broker.shutdown();
      broker.awaitShutdown();
    }
  }

  private static void send(Properties client, String text) throws Exception {
    var strings = new StringSerializer();
    try (var producer = new KafkaProducer<>(client, strings, strings)) {
      producer.send(new ProducerRecord<>(ORDERS.topic(), text)).get(Peer.PATIENCE_SECONDS, SECONDS);
    }
  }

  private static String receive(Properties client) {
    var strings = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(client, strings, strings)) {
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      return consumer.poll(Duration.ofSeconds(Peer.PATIENCE_SECONDS)).iterator().next().value();
    }
  }

  private Properties settings(int port, String keystore) throws Exception {
    String controller = Peer.HOST + ":" + freePort();
    Properties settings = trusting();
    settings.put("process.roles", "broker,controller");
    settings.put("node.id", "1");
    settings.put("controller.quorum.voters", "1@" + controller);
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("listeners", "SSL://" + Peer.HOST + ":" + port + ",CONTROLLER://" + controller);
    settings.put("listener.security.protocol.map", "SSL:SSL,CONTROLLER:PLAINTEXT");
    settings.put("inter.broker.listener.name", "SSL");
    settings.put("log.dirs", folder.resolve("logs").toString());
    settings.put("log.cleaner.dedupe.buffer.size", "2000000");

    settings.put("ssl.keystore.type", "CloudHSM");
    settings.put("ssl.keystore.location", keystore);
    settings.put("ssl.keystore.password", "changeit");
    settings.put(
        "ssl.cipher.suites", "TLS_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");
    return settings;
  }

  private static Properties trusting() {
    var settings = new Properties();
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", System.getProperty("hsmbridge.ca"));
    return settings;
  }

  /** Does what kafka-storage.sh does before a broker's first start. */
  private KafkaConfig formatted(Properties settings) throws Exception {
    Path file = folder.resolve("server.properties");
    try (OutputStream out = Files.newOutputStream(file)) {
      settings.store(out, null);
    }

    String[] format = {"format", "--cluster-id=" + Uuid.randomUuid(), "--config=" + file};
    assertEquals(0, StorageTool.execute(format, new PrintStream(OutputStream.nullOutputStream())));
    return KafkaConfig.fromProps(settings, false);
  }

  private static int freePort() throws Exception {
    try (var socket = new ServerSocket(0, 1, InetAddress.getByName(Peer.HOST))) {
      return socket.getLocalPort();
    }
  }
}
