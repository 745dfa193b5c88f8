import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.testing.TestHsm;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.AlgorithmConstraints;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

/** {@link NettyJdkTls} against BoringSSL with the same key in software. */
class NettyRemedyTest {

  @Test
  void servesAndCalls() {
    Handshake.tryBothEnds(NettyRemedyTest::serve, NettyRemedyTest::call);
  }

  @Test
  void serverKeepsItsSettings() throws Exception {
    SslContext usual = server(Twin.RSA.inSoftware()).build();

    Conduct remedied = withServer(Twin.RSA.inHsm(), Conduct::ofServer);

    assertInstanceOf(OpenSslContext.class, usual);
    assertEquals(NettyTest.whileServing(usual, Conduct::ofServer), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  /** The JDK trusts the peer's own certificate without checking its algorithms. */
  @Test
  void admitsClientOfTrustedCa() throws Exception {
    KeyManagerFactory client = Twin.EC.inSoftware();

    assertTrue(withServer(Twin.RSA.inHsm(), (int port) -> Conduct.admits(port, client)));
  }

  @Test
  void clientKeepsItsSettings() throws Exception {
    SslContext usual = client().keyManager(Twin.RSA.inSoftware()).build();

    Conduct remedied = conductOfClient(NettyJdkTls.build(client(), Twin.RSA.inHsm()));

    assertEquals(conductOfClient(usual), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  @Test
  void keepsDefaultSuitesExceptRsaKeyExchangeAndChaCha20() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    SslContext usual = SslContextBuilder.forServer(Twin.RSA.inSoftware()).build();
    SslContext remedied = NettyJdkTls.build(SslContextBuilder.forServer(keys), keys);

    NettyTest.whileServing(remedied, Conduct::ofServer)
        .assertLacksOnlyRsaKeyExchange(NettyTest.whileServing(usual, Conduct::ofServer));
    assertEquals(Set.of("sign"), TestHsm.current().operations(Twin.RSA.label()).keySet());
    assertFalse(remedied.cipherSuites().contains("TLS_CHACHA20_POLY1305_SHA256"));
  }

  @Test
  void refusesServerWithOnlyRsaKeyExchange() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    List<String> suites = List.of(Conduct.RSA_KEY_EXCHANGE);

    assertThrows(
        IllegalArgumentException.class,
        () -> NettyJdkTls.build(server(keys).ciphers(suites), keys));
    assertEquals(suites, NettyJdkTls.build(client().ciphers(suites), keys).cipherSuites());
  }

  @Test
  void bearsLoad() throws Exception {
    withServer(Twin.RSA.inHsm(), Conduct::assertBearsLoad);
  }

  @Test
  void refusesWhatOnlyBoringSslHas() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    SslContextBuilder stapling = server(keys).enableOcsp(true);
    SslContextBuilder npn = server(keys).applicationProtocolConfig(http2(Protocol.NPN_AND_ALPN));

    assertThrows(IllegalArgumentException.class, () -> NettyJdkTls.build(stapling, keys));
    assertThrows(UnsupportedOperationException.class, () -> NettyJdkTls.build(npn, keys));
  }

  @Test
  void refusesRenegotiationAsBoringSslDoes() throws Exception {
    SslContext usual = server(Twin.RSA.inSoftware()).build();
    SslContext jdk = server(Twin.RSA.inSoftware()).sslProvider(SslProvider.JDK).build();

    assertFalse(NettyTest.whileServing(usual, Conduct::renegotiates));
    assertTrue(NettyTest.whileServing(jdk, Conduct::renegotiates));
    assertFalse(withServer(Twin.RSA.inHsm(), Conduct::renegotiates));
    assertEquals(Map.of("sign", 1L), TestHsm.current().operations(Twin.RSA.label()));
  }

  @Test
  void limitsEachKindOfEngineAndKeepsStartTls() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    SslContext context = NettyJdkTls.build(server(keys).startTls(true), keys);
    ByteBufAllocator allocator = ByteBufAllocator.DEFAULT;

    assertNotNull(constraintsOf(context.newEngine(allocator)));
    assertNotNull(constraintsOf(context.newEngine(allocator, Peer.HOST, 1)));
    for (SslHandler handler :
        List.of(
            context.newHandler(allocator),
            context.newHandler(allocator, Runnable::run),
            context.newHandler(allocator, Peer.HOST, 1),
            context.newHandler(allocator, Peer.HOST, 1, Runnable::run))) {
      var channel = new EmbeddedChannel(handler);
      channel.writeOutbound(Unpooled.copiedBuffer("220 Go ahead", US_ASCII));

      assertEquals("220 Go ahead", channel.<ByteBuf>readOutbound().toString(US_ASCII));
      assertNotNull(constraintsOf(handler.engine()));
    }
  }

  @Test
  void needsTheJdksNamesOfSuites() throws Exception {
    KeyManagerFactory keys = Twin.RSA.inHsm();
    SslContextBuilder builder =
        SslContextBuilder.forServer(keys).ciphers(List.of("ECDHE-RSA-AES256-GCM-SHA384"));

    NettyTest.whileServing(
        NettyJdkTls.build(builder, keys),
        port -> assertThrows(IOException.class, () -> Peer.call(port, "TLSv1.2")));
  }

  /** The builder has a PrivateKey, which the key managers replace. */
  static String serve(Handshake handshake) throws Exception {
    SslContextBuilder builder = NettyTest.serverWithKey(handshake);
    return NettyTest.serve(handshake, NettyJdkTls.build(builder, handshake.keyManagers()));
  }

  static String call(Handshake handshake) throws Exception {
    SslContextBuilder builder = NettyTest.clientWithKey(handshake);
    return NettyTest.call(handshake, NettyJdkTls.build(builder, handshake.keyManagers()));
  }

  /** Runs a server with mutual TLS and the JDK's TLS. */
  static <T> T withServer(KeyManagerFactory keys, Clients<T> clients) throws Exception {
    return NettyTest.whileServing(NettyJdkTls.build(server(keys), keys), clients);
  }

  private static SslContextBuilder server(KeyManagerFactory keys) throws Exception {
    return withSettings(SslContextBuilder.forServer(keys).clientAuth(ClientAuth.REQUIRE));
  }

  private static SslContextBuilder client() throws Exception {
    return withSettings(SslContextBuilder.forClient());
  }

  private static SslContextBuilder withSettings(SslContextBuilder builder) throws Exception {
    return builder
        .trustManager(Peer.trustManagers())
        .ciphers(Conduct.CHOSEN_SUITES)
        .applicationProtocolConfig(http2(Protocol.ALPN));
  }

  private static ApplicationProtocolConfig http2(Protocol negotiation) {
    return new ApplicationProtocolConfig(
        negotiation,
        SelectorFailureBehavior.NO_ADVERTISE,
        SelectedListenerFailureBehavior.ACCEPT,
        "h2");
  }

  private static AlgorithmConstraints constraintsOf(SSLEngine engine) {
    return engine.getSSLParameters().getAlgorithmConstraints();
  }

  private static Conduct conductOfClient(SslContext context) throws Exception {
    return Conduct.ofClient(
        port -> {
          CompletableFuture<String> answer = NettyTest.request(context, port);
          return () -> answer.cancel(false);
        });
  }
}
