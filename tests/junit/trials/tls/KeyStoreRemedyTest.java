import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Security;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509KeyManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@link TlsKeyStore} with both of the JDK's key managers. */
class KeyStoreRemedyTest {

  @BeforeAll
  static void addProvider() {
    Security.addProvider(Application.HSM);
  }

  @Test
  void servesAndCalls() throws Exception {
    KeyManagerFactory keys = keyManagers("SunX509", "rsa");

    Sockets.connect(keys, keys);
    Handshake.tryAll(handshake -> JdkClientTest.call(handshake, keys));
  }

  @Test
  void showsOnlyTheNamedPair() throws Exception {
    Handshake.Use use = h -> JdkClientTest.call(h, keyManagers("SunX509", h.label()));
    Handshake.tryWith("rsa", use);
    Handshake.tryWith("plain", use);
  }

  @Test
  void pkixActsAsWithKeyInSoftware() throws Exception {
    KeyManagerFactory inSoftware = Twin.keyManagers("PKIX", Twin.RSA.softwareKeys());
    KeyManagerFactory inHsm = keyManagers("PKIX", Twin.RSA.label());

    Conduct remedied = NettyRemedyTest.withServer(inHsm, Conduct::ofServer);

    assertEquals(NettyRemedyTest.withServer(inSoftware, Conduct::ofServer), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  @Test
  void pkixBearsLoad() throws Exception {
    KeyManagerFactory keys = keyManagers("PKIX", "expired", Twin.RSA.label());
    NettyRemedyTest.withServer(keys, Conduct::assertBearsLoad);
  }

  @Test
  void onlyPkixChoosesByHostName() throws Exception {
    List<String> expected = List.of("TLSv1.3 CN=Shop", "TLSv1.3 CN=Orders");

    assertEquals(expected, shownToShopAndOrders("PKIX"));
    assertNotEquals(expected, shownToShopAndOrders("SunX509"));
  }

  @Test
  void onlyPkixAvoidsExpiredCertificate() throws Exception {
    assertEquals("CN=plain", chosenBy("PKIX", "expired", "plain"));
    assertEquals("CN=expired", chosenBy("SunX509", "expired", "plain"));
  }

  @Test
  void onlyPkixAvoidsCertificateForOtherPurpose() throws Exception {
    assertEquals("CN=plain", chosenBy("PKIX", "code", "plain"));
    assertEquals("CN=code", chosenBy("SunX509", "code", "plain"));
  }

  @Test
  void refusesWhatTlsWouldSkip() throws Exception {
    KeyStore withoutFile = KeyStore.getInstance("CloudHSM");
    withoutFile.load(null, null);

    assertThrows(KeyStoreException.class, () -> TlsKeyStore.of(withoutFile, null, "rsa"));
    assertThrows(KeyStoreException.class, () -> keyManagers("PKIX", "rsa", "missing"));
    assertThrows(KeyStoreException.class, () -> keyManagers("PKIX", "rsa:Public"));
    assertThrows(IllegalArgumentException.class, () -> keyManagers("PKIX"));
  }

  @Test
  void takesKeyInSoftware() throws Exception {
    String alias = Twin.RSA.label();
    KeyStore keys = TlsKeyStore.of(Twin.RSA.softwareKeys(), Application.PASSWORD, alias);

    Sockets.connect(Twin.keyManagers("PKIX", keys), Twin.keyManagers("SunX509", keys));
  }

  private static KeyManagerFactory keyManagers(String algorithm, String... aliases)
      throws Exception {
    KeyStore keys = TlsKeyStore.load(Twin.hsmFile(), Application.PASSWORD, aliases);
    return Twin.keyManagers(algorithm, keys);
  }

  private static String chosenBy(String algorithm, String... aliases) throws Exception {
    var manager = (X509KeyManager) keyManagers(algorithm, aliases).getKeyManagers()[0];
    String alias = manager.chooseServerAlias("RSA", null, null);
    return manager.getCertificateChain(alias)[0].getSubjectX500Principal().getName();
  }

  private static List<String> shownToShopAndOrders(String algorithm) throws Exception {
    KeyManagerFactory keys = keyManagers(algorithm, "Shop", "Orders");
    SslContext context = NettyJdkTls.build(SslContextBuilder.forServer(keys), keys);
    return NettyTest.whileServing(
        context,
        port ->
            List.of(
                Peer.callAs("shop.example.com", port), Peer.callAs("orders.example.com", port)));
  }
}
