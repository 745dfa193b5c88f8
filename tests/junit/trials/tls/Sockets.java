import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** Mutual TLS between two of the JDK's sockets, which shows the error of each end. */
final class Sockets {

  private Sockets() {}

  /** Tries TLS 1.3 and 1.2, and reports all failures. */
  static void connect(KeyManagerFactory server, KeyManagerFactory client) {
    assertAll(() -> connect(server, client, "TLSv1.3"), () -> connect(server, client, "TLSv1.2"));
  }

  static void connect(KeyManagerFactory server, KeyManagerFactory client, String protocol)
      throws Exception {
    try (var listener = new ServerSocket(0, 1, Peer.ANY_PORT.getAddress());
        var calling = new Socket(Peer.HOST, listener.getLocalPort());
        var accepted = listener.accept()) {
      SSLSocket serverEnd = secure(accepted, server, protocol);
      serverEnd.setUseClientMode(false);
      serverEnd.setNeedClientAuth(true);
      SSLSocket clientEnd = secure(calling, client, protocol);

      var serving = new FutureTask<>(() -> greet(serverEnd));
      new Thread(serving).start();
      assertAll(() -> clientEnd.getInputStream().read(), serving::get);
    }
  }

  private static Void greet(SSLSocket socket) throws IOException {
    socket.getOutputStream().write('!');
    return null;
  }

  /** A failure leaves the plain socket open, so that the other end always gets the alert. */
  private static SSLSocket secure(Socket plain, KeyManagerFactory keys, String protocol)
      throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), Peer.trustManagers().getTrustManagers(), null);

    var socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(plain, Peer.HOST, plain.getPort(), false);
    socket.setSoTimeout(Peer.PATIENCE_SECONDS * 1000);
    socket.setTcpNoDelay(true);
    socket.setEnabledProtocols(new String[] {protocol});
    return socket;
  }
}
