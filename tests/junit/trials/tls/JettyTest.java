import java.nio.file.Path;
import java.security.Security;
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
    serve(Handshake.ANY, new SslContextFactory.Server(), Handshake.MANY);
  }

  static String serveOnce(Handshake handshake) throws Exception {
    return serve(handshake, new SslContextFactory.Server(), 1);
  }

  static String serve(Handshake handshake, SslContextFactory.Server factory, int clients)
      throws Exception {
    return whileServing(
        withFile(factory, "CloudHSM", handshake.keyStoreFile()),
        port -> {
          for (int i = 1; i < clients; i++) {
            Peer.call(port, handshake.protocol());
          }
          return Peer.call(port, handshake.protocol());
        });
  }

  static SslContextFactory.Server withFile(
      SslContextFactory.Server factory, String type, Path file) {
    factory.setKeyStoreType(type);
    factory.setKeyStorePath(file.toAbsolutePath());
    factory.setKeyStorePassword("changeit");
    return factory;
  }

  static <T> T whileServing(SslContextFactory.Server factory, Clients<T> clients) throws Exception {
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
