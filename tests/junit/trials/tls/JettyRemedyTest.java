import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Security;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@link HsmSslContextFactory} against Jetty's own factory with the same key in software. */
class JettyRemedyTest {

  @BeforeAll
  static void addProvider() {
    Security.addProvider(Application.HSM);
  }

  @Test
  void keepsItsSettings() throws Exception {
    var usual =
        JettyTest.withFile(new SslContextFactory.Server(), "PKCS12", Twin.RSA.softwareFile());

    Conduct remedied = conductOf(withTwin());

    assertEquals(conductOf(usual), remedied);
    remedied.assertAcceptsOnlyPeer("no ALPN", Twin.RSA);
  }

  @Test
  void bearsLoad() throws Exception {
    JettyTest.whileServing(mutual(withTwin()), Conduct::assertBearsLoad);
  }

  @Test
  void choosesByAlias() throws Exception {
    Handshake.Use use =
        handshake -> {
          SslContextFactory.Server factory = withFile(Twin.hsmFile());
          factory.setCertAlias(handshake.label());
          return JettyTest.whileServing(factory, port -> Peer.call(port, handshake.protocol()));
        };
    Handshake.tryWith("rsa", use);
    Handshake.tryWith("plain", use);
  }

  @Test
  void choosesByHostName() throws Exception {
    SslContextFactory.Server factory = withFile(Twin.hsmFile());
    factory.setSniRequired(true);

    JettyTest.whileServing(
        factory,
        port -> {
          assertEquals("TLSv1.3 CN=Shop", Peer.callAs("shop.example.com", port));
          assertEquals("TLSv1.3 CN=Orders", Peer.callAs("orders.example.com", port));
          assertThrows(SSLException.class, () -> Peer.callAs("other.example.com", port));
          return assertThrows(SSLException.class, () -> Peer.call(port, "TLSv1.3"));
        });
  }

  @Test
  void reloadsTheFile() throws Exception {
    Path file = Files.copy(fileOf("Shop"), Path.of("renewed.p12"));
    SslContextFactory.Server factory = withFile(file);
    factory.setSniRequired(true);

    JettyTest.whileServing(
        factory,
        port -> {
          assertEquals("TLSv1.3 CN=Shop", Peer.callAs("shop.example.com", port));

          Files.copy(fileOf("Orders"), file, REPLACE_EXISTING);
          factory.reload(same -> {});
          assertEquals("TLSv1.3 CN=Orders", Peer.callAs("orders.example.com", port));
          assertThrows(SSLException.class, () -> Peer.callAs("shop.example.com", port));

          Files.writeString(file, "damaged");
          assertThrows(IOException.class, () -> factory.reload(same -> {}));
          return assertThrows(IllegalStateException.class, factory::getKeyStore);
        });
  }

  @Test
  void trustStoreNeedsItsOwnType() throws Exception {
    SslContextFactory.Server factory = mutual(withTwin());
    factory.setTrustStoreType(null);

    String message = assertThrows(KeyStoreException.class, factory::start).getMessage();
    assertTrue(message.contains("call setTrustStoreType"), message);
  }

  @Test
  void refusesMutualTlsThatWouldTrustTheJvm() throws Exception {
    var usual = new SslContextFactory.Server();
    var remedied = new HsmSslContextFactory();
    usual.setKeyStore(Twin.RSA.softwareKeys());
    remedied.setKeyStore(TlsKeyStore.of(Application.keyStore(), null, Twin.RSA.label()));
    for (SslContextFactory.Server factory : List.of(usual, remedied)) {
      factory.setKeyStorePassword("changeit");
      factory.setNeedClientAuth(true);
    }

    Conduct admitting =
        Peer.whileJvmTrustsStranger(() -> JettyTest.whileServing(usual, Conduct::ofServer));

    assertEquals(Set.of("TLSv1.3 stranger", "TLSv1.2 stranger"), admitting.accepted().keySet());
    String message = assertThrows(KeyStoreException.class, remedied::start).getMessage();
    assertTrue(message.contains("setTrustStorePath"), message);
  }

  @Test
  void dropsRsaKeyExchange() throws Exception {
    var usual =
        JettyTest.withFile(new SslContextFactory.Server(), "PKCS12", Twin.RSA.softwareFile());
    SslContextFactory.Server remedied = withTwin();
    usual.setExcludeCipherSuites();
    remedied.setExcludeCipherSuites();

    JettyTest.whileServing(remedied, Conduct::ofServer)
        .assertLacksOnlyRsaKeyExchange(JettyTest.whileServing(usual, Conduct::ofServer));
  }

  /** The key manager PKIX searches by itself, so it needs the other remedy. */
  @Test
  void bearsLoadWithPkix() throws Exception {
    SslContextFactory.Server factory = mutual(withFile(Twin.hsmFile()));
    factory.setKeyManagerFactoryAlgorithm("PKIX");
    factory.setKeyStore(TlsKeyStore.load(Twin.hsmFile(), Application.PASSWORD, Twin.RSA.label()));

    JettyTest.whileServing(factory, Conduct::assertBearsLoad);
  }

  /** A program may pass it on as its trust store. With null, Jetty would trust the JVM's CAs. */
  @Test
  void keepsKeyStoreUntilStart() throws Exception {
    var factory = new HsmSslContextFactory();
    KeyStore keys = Handshake.ANY.keyStore();
    factory.setKeyStore(keys);

    assertSame(keys, factory.getKeyStore());
  }

  @Test
  void refusesContextThatWouldReplaceTrustStore() throws Exception {
    var factory = new SslContextFactory.Server();
    factory.setSslContext(
        Peer.whileJvmTrustsStranger(
            () -> {
              SSLContext context = SSLContext.getInstance("TLS");
              context.init(Twin.RSA.inHsm().getKeyManagers(), null, null);
              return context;
            }));

    assertEquals(
        Set.of("TLSv1.3 stranger", "TLSv1.2 stranger"), conductOf(factory).accepted().keySet());
    assertThrows(
        UnsupportedOperationException.class,
        () -> new HsmSslContextFactory().setSslContext(SSLContext.getDefault()));
  }

  private static Path fileOf(String label) throws Exception {
    return new Handshake(label, "TLSv1.3").keyStoreFile();
  }

  private static SslContextFactory.Server withTwin() throws Exception {
    return withFile(fileOf(Twin.RSA.label()));
  }

  private static SslContextFactory.Server withFile(Path file) {
    return JettyTest.withFile(new HsmSslContextFactory(), "CloudHSM", file);
  }

  private static SslContextFactory.Server mutual(SslContextFactory.Server factory)
      throws Exception {
    factory.setNeedClientAuth(true);
    factory.setTrustStorePath(Peer.trustStoreFile());
    factory.setTrustStoreType("JKS");
    factory.setTrustStorePassword("changeit");
    factory.setIncludeCipherSuites(Conduct.CHOSEN_SUITES.toArray(String[]::new));
    return factory;
  }

  private static Conduct conductOf(SslContextFactory.Server factory) throws Exception {
    return Peer.whileJvmTrustsStranger(
        () -> JettyTest.whileServing(mutual(factory), Conduct::ofServer));
  }
}
