import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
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
  void hasSeveralPairs() throws Exception {
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(Application.keyStore(), Application.PASSWORD);
    Handshake.tryWith("rsa", handshake -> call(handshake, keyManagers));
    Handshake.tryWith("plain", handshake -> call(handshake, keyManagers));
  }

  @Test
  void callsOftenWithPkix() throws Exception {
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
    keyManagers.init(Handshake.ANY.keyStore(), Application.PASSWORD);
    for (int i = 0; i < Handshake.MANY; i++) {
      Sockets.connect(Peer.keyManagers(), keyManagers, "TLSv1.3");
    }
  }

  /** AWS's page on the keystore shows this call of load first. */
  private static KeyManagerFactory keyManagersWithoutFile() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
    keyManagers.init(keys, null);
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
