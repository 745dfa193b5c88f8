import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.time.Duration;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The JDK's HttpClient and key managers, as in the Javadoc of HttpClient.Builder.sslContext. */
class JdkClientTest {

  @BeforeAll
  static void addProvider() {
    Security.addProvider(Application.HSM);
  }

  @Test
  void showsCertificate() throws Exception {
    Handshake.tryAll(handshake -> call(handshake, handshake.keyManagers()));
  }

  @Test
  void loadsNoFile() throws Exception {
    call(Handshake.ANY, keyManagersWithoutFile());
  }

  @Test
  void serverLoadsNoFile() throws Exception {
    Sockets.connect(keyManagersWithoutFile(), Peer.keyManagers());
  }

  @Test
  void clientLoadsNoFile() throws Exception {
    Sockets.connect(Peer.keyManagers(), keyManagersWithoutFile());
  }

  @Test
  void bothEndsLoadFile() throws Exception {
    KeyManagerFactory keyManagers = keyManagers(Handshake.ANY.keyStoreFile(), Application.PASSWORD);
    Sockets.connect(keyManagers, keyManagers);
  }

  @Test
  void loadsFile() throws Exception {
    Handshake.tryAll(h -> call(h, keyManagers(h.keyStoreFile(), Application.PASSWORD)));
  }

  @Test
  void hasSeveralPairs() throws Exception {
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(Application.keyStore(), Application.PASSWORD);
    Handshake.tryWith("rsa", handshake -> call(handshake, keyManagers));
    Handshake.tryWith("plain", handshake -> call(handshake, keyManagers));
  }

  @Test
  void choosesOnePair() throws Exception {
    Handshake.Use use = h -> call(h, keyManagersOf(h.label(), Application.keyStore()));
    Handshake.tryWith("rsa", use);
    Handshake.tryWith("plain", use);
  }

  @Test
  void callsOftenWithPkix() throws Exception {
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
    keyManagers.init(Handshake.ANY.keyStore(), Application.PASSWORD);
    callOften(keyManagers);
  }

  @Test
  void callsOftenWithSunX509() throws Exception {
    callOften(keyManagers(Handshake.ANY.keyStoreFile(), Application.PASSWORD));
  }

  private static void callOften(KeyManagerFactory keyManagers) throws Exception {
    for (int i = 0; i < Handshake.MANY; i++) {
      assertEquals("TLSv1.3 CN=rsa", call(Handshake.ANY, keyManagers));
    }
    Application.assertHsmDid("sign", "rsa");
  }

  /** AWS's page on the keystore shows this call of load first. */
  private static KeyManagerFactory keyManagersWithoutFile() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(keys, null);
    return keyManagers;
  }

  private static KeyManagerFactory keyManagers(Path path, char[] password) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    try (InputStream file = Files.newInputStream(path)) {
      keys.load(file, password);
    }
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(keys, password);
    return keyManagers;
  }

  private static KeyManagerFactory keyManagersOf(String alias, KeyStore all) throws Exception {
    KeyStore one = KeyStore.getInstance("CloudHSM");
    one.load(null, null);
    one.setKeyEntry(alias, all.getKey(alias, null), null, all.getCertificateChain(alias));
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(one, null);
    return keyManagers;
  }

  static String call(Handshake handshake, KeyManagerFactory keyManagers) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keyManagers.getKeyManagers(), Peer.trustManagers().getTrustManagers(), null);
    HttpClient client = HttpClient.newBuilder().sslContext(context).build();

    try (var peer = new Peer(handshake.protocol())) {
      Duration patience = Duration.ofSeconds(Peer.PATIENCE_SECONDS);
      HttpRequest request = HttpRequest.newBuilder(peer.uri()).timeout(patience).build();
      return client.send(request, BodyHandlers.ofString()).body();
    }
  }
}
