import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@link GrpcJdkTls} against BoringSSL with the same key in software. */
class GrpcRemedyTest {

  @BeforeAll
  static void loadBoringSsl() {
    OpenSsl.ensureAvailability();
  }

  @Test
  void servesAndCalls() {
    Handshake.tryBothEnds(GrpcRemedyTest::serve, GrpcRemedyTest::call);
  }

  @Test
  void serverKeepsItsSettings() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();

    Conduct remedied = conductOfServer(GrpcJdkTls.build(server(keys), keys));

    assertEquals(conductOfServer(server(Twin.RSA.inSoftware()).build()), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  /** The JDK trusts the peer's own certificate without checking its algorithms. */
  @Test
  void admitsClientOfTrustedCa() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    KeyManagerFactory client = Twin.EC.inSoftware();
    var credentials = NettySslContextServerCredentials.create(GrpcJdkTls.build(server(keys), keys));

    assertTrue(GrpcPeer.whileServing(credentials, (int port) -> Conduct.admits(port, client)));
  }

  @Test
  void clientKeepsItsSettings() throws Exception {
    Conduct remedied = conductOfClient(GrpcJdkTls.build(client(), Twin.RSA.inHsm()));

    assertEquals(conductOfClient(client().keyManager(Twin.RSA.inSoftware()).build()), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  /** The reason why the remedy does not call that method. */
  @Test
  void configureReplacesCipherSuites() throws Exception {
    String excluded = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    KeyManagerFactory keys = Twin.RSA.inHsm();

    SslContext remedied = GrpcJdkTls.build(server(keys), keys);
    SslContext configured = GrpcSslContexts.configure(server(keys), SslProvider.JDK).build();

    assertFalse(remedied.cipherSuites().contains(excluded));
    assertTrue(configured.cipherSuites().contains(excluded));
  }

  /** The JDK's own way is also the reason for the second option of grpc.options. */
  @Test
  void refusesRenegotiationAsBoringSslDoes() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    KeyManagerFactory inSoftware = Twin.RSA.inSoftware();
    SslContextBuilder jdk = GrpcSslContexts.configure(server(inSoftware), SslProvider.JDK);

    assertFalse(renegotiates(server(inSoftware).build()));
    assertTrue(renegotiates(jdk.build()));
    assertFalse(renegotiates(GrpcJdkTls.build(server(keys), keys)));
  }

  @Test
  void dropsRsaKeyExchange() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    SslContext usual = server(Twin.RSA.inSoftware()).ciphers(Conduct.SUITES).build();
    SslContext remedied = GrpcJdkTls.build(server(keys).ciphers(Conduct.SUITES), keys);
    SslContextBuilder withNoOther = server(keys).ciphers(List.of(Conduct.RSA_KEY_EXCHANGE));

    conductOfServer(remedied).assertLacksOnlyRsaKeyExchange(conductOfServer(usual));
    assertThrows(IllegalArgumentException.class, () -> GrpcJdkTls.build(withNoOther, keys));
  }

  /** The other end of the comparison in {@link GrpcWithoutBoringSslTest}. */
  @Test
  void credentialsWithBoringSslAcceptOnlyPeer() throws Exception {
    GrpcWithoutBoringSslTest.assertConductOfCredentials(Twin.RSA.inSoftware());
  }

  static String serve(Handshake handshake) throws Exception {
    KeyManagerFactory keys = handshake.keyManagers();
    SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forServer(keys));
    SslContext context = GrpcJdkTls.build(builder, keys);
    return GrpcPeer.call(NettySslContextServerCredentials.create(context), handshake.protocol());
  }

  static String call(Handshake handshake) throws Exception {
    SslContext context = GrpcJdkTls.build(client(), handshake.keyManagers());
    return GrpcPeer.answer(NettySslContextChannelCredentials.create(context), handshake.protocol());
  }

  private static SslContextBuilder server(KeyManagerFactory keys) throws Exception {
    return GrpcSslContexts.configure(SslContextBuilder.forServer(keys))
        .trustManager(Peer.trustManagers())
        .clientAuth(ClientAuth.REQUIRE)
        .ciphers(Conduct.CHOSEN_SUITES);
  }

  private static SslContextBuilder client() throws Exception {
    return GrpcSslContexts.forClient()
        .trustManager(Peer.trustManagers())
        .ciphers(Conduct.CHOSEN_SUITES);
  }

  private static boolean renegotiates(SslContext context) throws Exception {
    var credentials = NettySslContextServerCredentials.create(context);
    return GrpcPeer.whileServing(credentials, Conduct::renegotiates);
  }

  private static Conduct conductOfServer(SslContext context) throws Exception {
    var credentials = NettySslContextServerCredentials.create(context);
    return GrpcPeer.whileServing(credentials, Conduct::ofServer);
  }

  private static Conduct conductOfClient(SslContext context) throws Exception {
    return Conduct.ofClient(GrpcPeer.connecting(NettySslContextChannelCredentials.create(context)));
  }
}
