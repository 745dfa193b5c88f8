import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.OpenSsl;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import org.junit.jupiter.api.Test;

/** The credentials of {@link GrpcTest}, in a JVM with grpc.options. */
class GrpcWithoutBoringSslTest {

  @Test
  void takesCredentials() {
    Handshake.tryBothEnds(GrpcTest::serveWithCredentials, GrpcTest::callWithCredentials);
  }

  @Test
  void acceptsOnlyPeer() throws Exception {
    assertConductOfCredentials(Twin.RSA.inHsm());
  }

  @Test
  void bearsLoad() throws Exception {
    GrpcPeer.whileServing(server(Twin.RSA.inHsm()), Conduct::assertBearsLoad);
  }

  @Test
  void turnsOffOnlyTheBoringSslOfGrpc() {
    assertThrows(
        UnsatisfiedLinkError.class,
        () -> SslContextBuilder.forClient().sslProvider(SslProvider.OPENSSL).build());
    assertTrue(OpenSsl.isAvailable());
  }

  /** One JVM cannot have both kinds of TLS, so each is held to the same conduct. */
  static void assertConductOfCredentials(KeyManagerFactory keys) throws Exception {
    Conduct server = GrpcPeer.whileServing(server(keys), Conduct::ofServer);
    Conduct client = Conduct.ofClient(GrpcPeer.connecting(client(keys)));

    assertFalse(GrpcPeer.whileServing(server(keys), Conduct::renegotiates));
    server.assertAcceptsOnlyPeer("h2", Twin.RSA);
    client.assertAcceptsOnlyPeer("h2", Twin.RSA);
    // The server has an RSA key, and the client's peer an EC key.
    assertEquals(suitesWith("RSA"), server.suites());
    assertEquals(suitesWith("ECDSA"), client.suites());
  }

  private static List<String> suitesWith(String algorithm) {
    return List.of(
        "TLS_AES_256_GCM_SHA384",
        "TLS_ECDHE_" + algorithm + "_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_" + algorithm + "_WITH_AES_128_GCM_SHA256");
  }

  private static ServerCredentials server(KeyManagerFactory keys) throws Exception {
    return TlsServerCredentials.newBuilder()
        .keyManager(keys.getKeyManagers())
        .trustManager(Peer.trustManagers().getTrustManagers())
        .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
        .build();
  }

  private static ChannelCredentials client(KeyManagerFactory keys) throws Exception {
    return TlsChannelCredentials.newBuilder()
        .keyManager(keys.getKeyManagers())
        .trustManager(Peer.trustManagers().getTrustManagers())
        .build();
  }
}
