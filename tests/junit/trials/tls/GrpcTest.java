import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** gRPC with its own BoringSSL, as in its SECURITY.md, with key managers in place of PEM files. */
class GrpcTest {

  @BeforeAll
  static void loadBoringSsl() {
    OpenSsl.ensureAvailability();
  }

  @Test
  void takesCredentials() {
    Handshake.tryBothEnds(GrpcTest::serveWithCredentials, GrpcTest::callWithCredentials);
  }

  @Test
  void takesContexts() {
    Handshake.tryBothEnds(GrpcTest::serveWithContext, GrpcTest::callWithContext);
  }

  static String serveWithCredentials(Handshake handshake) throws Exception {
    ServerCredentials credentials =
        TlsServerCredentials.newBuilder()
            .keyManager(handshake.keyManagers().getKeyManagers())
            .build();
    return GrpcPeer.call(credentials, handshake.protocol());
  }

  static String callWithCredentials(Handshake handshake) throws Exception {
    ChannelCredentials credentials =
        TlsChannelCredentials.newBuilder()
            .keyManager(handshake.keyManagers().getKeyManagers())
            .trustManager(Peer.trustManagers().getTrustManagers())
            .build();
    return GrpcPeer.answer(credentials, handshake.protocol());
  }

  private static String serveWithContext(Handshake handshake) throws Exception {
    SslContextBuilder builder = SslContextBuilder.forServer(handshake.keyManagers());
    SslContext context = GrpcSslContexts.configure(builder).build();
    return GrpcPeer.call(NettySslContextServerCredentials.create(context), handshake.protocol());
  }

  private static String callWithContext(Handshake handshake) throws Exception {
    SslContext context =
        GrpcSslContexts.forClient()
            .keyManager(handshake.keyManagers())
            .trustManager(Peer.trustManagers())
            .build();
    return GrpcPeer.answer(NettySslContextChannelCredentials.create(context), handshake.protocol());
  }
}
