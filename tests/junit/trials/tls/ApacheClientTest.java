import static java.nio.charset.StandardCharsets.UTF_8;

import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.ssl.SSLContexts;
import org.junit.jupiter.api.Test;

/** Apache HttpClient 5, as in its example ClientCustomSSL, with a key added to the context. */
class ApacheClientTest {

  @Test
  void showsCertificate() throws Exception {
    Handshake.tryAll(ApacheClientTest::call);
  }

  static String call(Handshake handshake) throws Exception {
    SSLContext context =
        SSLContexts.custom()
            .loadKeyMaterial(
                Application.keyStore(),
                Application.PASSWORD,
                (aliases, parameters) -> handshake.label())
            .loadTrustMaterial(Peer.trustStore(), null)
            .build();
    var connections =
        PoolingHttpClientConnectionManagerBuilder.create()
            .setTlsSocketStrategy(new DefaultClientTlsStrategy(context))
            .build();

    try (var peer = new Peer(handshake.protocol());
        var client = HttpClients.custom().setConnectionManager(connections).build()) {
      return client.execute(
          new HttpGet(peer.uri()),
          response -> new String(response.getEntity().getContent().readAllBytes(), UTF_8));
    }
  }
}
