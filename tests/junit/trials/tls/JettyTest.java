import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Embedded Jetty, as in the Programming Guide's example of a connector for HTTP/1.1 over TLS. */
class JettyTest {

  @BeforeAll
  static void addProvider() {
    Security.addProvider(Application.HSM);
  }

  @Test
  void serves() throws Exception {
    Handshake.tryAll(JettyTest::serveOnce);
  }

  @Test
  void servesMany() throws Exception {
    serve(Handshake.ANY, withKeyStore(Handshake.ANY), Handshake.MANY);
  }

  @Test
  void servesManyWithCopy() throws Exception {
    Handshake.tryAll(JettyTest::serveOnceWithCopy);
    serve(Handshake.ANY, withCopy(Handshake.ANY), Handshake.MANY);
  }

  @Test
  void choosesByAlias() throws Exception {
    Handshake.Use use =
        handshake -> {
          SslContextFactory.Server factory = withAllPairs();
          factory.setCertAlias(handshake.label());
          return serve(handshake, factory, 1);
        };
    Handshake.tryWith("rsa", use);
    Handshake.tryWith("plain", use);
  }

  @Test
  void choosesByHostName() throws Exception {
    for (String label : List.of("Shop", "Orders")) {
      String host = label.toLowerCase(Locale.ROOT) + ".example.com";
      assertEquals(
          "TLSv1.3 CN=" + label, whileServing(withAllPairs(), port -> Peer.callAs(host, port)));
    }
  }

  @Test
  void admitsOnlyPartner() throws Exception {
    assertEquals(List.of("peer"), admittedBy(withKeyStore(Handshake.ANY)));
  }

  @Test
  void admitsOnlyPartnerWithCopy() throws Exception {
    assertEquals(List.of("peer"), admittedBy(withCopy(Handshake.ANY)));
  }

  @Test
  void keepsKeyStoreUntilStart() throws Exception {
    var factory = new HsmSslContextFactory();
    KeyStore keys = Handshake.ANY.keyStore();
    factory.setKeyStore(keys);

    assertSame(keys, factory.getKeyStore());
  }

  /** The reason why the remedy is not setSslContext. */
  @Test
  void contextReplacesTrustStore() throws Exception {
    var factory = new SslContextFactory.Server();
    factory.setSslContext(
        Peer.whileJvmTrustsStranger(
            () -> {
              SSLContext context = SSLContext.getInstance("TLS");
              context.init(Handshake.ANY.keyManagers().getKeyManagers(), null, null);
              return context;
            }));

    assertEquals(List.of("stranger"), admittedBy(factory));
  }

  static String serveOnce(Handshake handshake) throws Exception {
    return serve(handshake, withKeyStore(handshake), 1);
  }

  static String serveOnceWithCopy(Handshake handshake) throws Exception {
    return serve(handshake, withCopy(handshake), 1);
  }

  private static SslContextFactory.Server withKeyStore(Handshake handshake) throws Exception {
    return configure(new SslContextFactory.Server(), handshake);
  }

  private static SslContextFactory.Server withCopy(Handshake handshake) throws Exception {
    return configure(new HsmSslContextFactory(), handshake);
  }

  private static SslContextFactory.Server withAllPairs() throws Exception {
    SslContextFactory.Server factory = withCopy(Handshake.ANY);
    factory.setKeyStorePath(Path.of(System.getProperty("hsmbridge.keystore")));
    return factory;
  }

  private static SslContextFactory.Server configure(
      SslContextFactory.Server factory, Handshake handshake) throws Exception {
    factory.setKeyStoreType("CloudHSM");
    factory.setKeyStorePath(handshake.keyStoreFile().toAbsolutePath());
    factory.setKeyStorePassword("changeit");
    return factory;
  }

  /** Demands a certificate of the trust store, and returns the clients that get a page. */
  private static List<String> admittedBy(SslContextFactory.Server factory) throws Exception {
    factory.setNeedClientAuth(true);
    factory.setTrustStore(Peer.trustStore());
    return Peer.whileJvmTrustsStranger(() -> whileServing(factory, Peer::admittedAt));
  }

  private static String serve(Handshake handshake, SslContextFactory.Server factory, int clients)
      throws Exception {
    return whileServing(
        factory,
        port -> {
          for (int i = 1; i < clients; i++) {
            Peer.call(port, handshake.protocol());
          }
          return Peer.call(port, handshake.protocol());
        });
  }

  private interface Clients<T> {
    T call(int port) throws Exception;
  }

  private static <T> T whileServing(SslContextFactory.Server factory, Clients<T> clients)
      throws Exception {
    var configuration = new HttpConfiguration();
    configuration.addCustomizer(new SecureRequestCustomizer());
    var http = new HttpConnectionFactory(configuration);
    var tls = new SslConnectionFactory(factory, http.getProtocol());

    var server = new Server();
    var connector = new ServerConnector(server, tls, http);
    connector.setHost(Peer.HOST);
    connector.setPort(0);
    server.addConnector(connector);
    server.setHandler(new EmptyPage());

    try {
      server.start();
      return clients.call(connector.getLocalPort());
    } finally {
      server.stop();
    }
  }

  private static final class EmptyPage extends Handler.Abstract {
    @Override
    public boolean handle(Request request, Response response, Callback callback) {
      callback.succeeded();
      return true;
    }
  }
}
