import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.catalina.connector.Connector;
import org.apache.coyote.http2.Http2Protocol;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.jsse.JSSEImplementation;
import org.apache.tomcat.util.net.openssl.OpenSSLConf;
import org.junit.jupiter.api.Test;

/** {@link TomcatJsse} against Tomcat Native with the same key in software. */
class TomcatNativeRemedyTest {

  @Test
  void keepsItsSettings() throws Exception {
    Connector usual = mutual(inSoftware());

    Conduct remedied = conductOf(remedied());

    assertEquals(conductOf(usual), remedied);
    assertTrue(usual.getProperty("sslImplementationName").toString().contains("OpenSSL"));
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  @Test
  void bearsLoad() throws Exception {
    TomcatTest.whileServingWithNativeLibrary(remedied(), Conduct::assertBearsLoad);
  }

  /** The reason why the remedy refuses that setting, and why the manual warns of it. */
  @Test
  void jsseTrustsTheJvmInPlaceOfCaCertificateFile() throws Exception {
    Connector usual = trustingPemFile(inSoftware());
    Connector jsse = trustingPemFile(TomcatTest.hostInHsm(Twin.RSA.label()));
    jsse.setProperty("sslImplementationName", JSSEImplementation.class.getName());

    assertEquals(Set.of("TLSv1.3 peer", "TLSv1.2 peer"), conductOf(usual).accepted().keySet());
    assertEquals(
        Set.of("TLSv1.3 stranger", "TLSv1.2 stranger"), conductOf(jsse).accepted().keySet());
  }

  @Test
  void refusesSettingsThatOnlyOpenSslReads() {
    List<Consumer<SSLHostConfig>> settings =
        List.of(
            host -> host.setCaCertificateFile("partners.pem"),
            host -> host.setCaCertificatePath("partners"),
            host -> host.setCertificateRevocationListPath("revoked"),
            host -> host.setOpenSslConf(new OpenSSLConf()));

    for (Consumer<SSLHostConfig> setting : settings) {
      SSLHostConfig host = TomcatTest.hostInHsm("rsa");
      setting.accept(host);
      Connector connector = TomcatTest.connector(host);
      assertThrows(IllegalArgumentException.class, () -> TomcatJsse.configure(connector));
    }
  }

  /** OpenSSL then trusts nobody, and the JDK all of its default CAs. */
  @Test
  void refusesMutualTlsWithoutTrustStore() throws Exception {
    SSLHostConfig usual = inSoftware();
    usual.setCertificateVerification("required");
    assertEquals(Set.of(), conductOf(TomcatTest.connector(usual)).accepted().keySet());

    for (String verification : List.of("required", "optional", "optionalNoCA")) {
      SSLHostConfig host = TomcatTest.hostInHsm("rsa");
      host.setCertificateVerification(verification);
      Connector connector = TomcatTest.connector(host);
      assertThrows(IllegalArgumentException.class, () -> TomcatJsse.configure(connector));

      host.setTrustManagerClassName("com.example.Partners");
      assertDoesNotThrow(() -> TomcatJsse.configure(connector));

      // Spring Boot passes its trust store in this way.
      host.setTrustManagerClassName(null);
      host.setTrustStore(Peer.trustStore());
      assertDoesNotThrow(() -> TomcatJsse.configure(connector));
    }
  }

  @Test
  void trustStoreNeedsItsOwnType() throws Exception {
    SSLHostConfig host = TomcatTest.hostInHsm("rsa");
    host.setTruststoreFile(Peer.trustStoreFile());
    assertThrows(IOException.class, host::getTruststore);

    host.getCertificates().forEach(each -> each.setCertificateKeystoreProvider("CloudHSM"));
    host.setTruststoreType("JKS");
    assertThrows(IOException.class, host::getTruststore);

    host.setTruststoreProvider("SUN");
    assertTrue(host.getTruststore().containsAlias("peer"));
  }

  @Test
  void differsInRenegotiationAndTls13() throws Exception {
    SSLHostConfig usual = inSoftware();
    SSLHostConfig inHsm = TomcatTest.hostInHsm(Twin.RSA.label());
    usual.setCiphers("ECDHE-RSA-AES256-GCM-SHA384");
    inHsm.setCiphers("ECDHE-RSA-AES256-GCM-SHA384");
    Connector remedied = TomcatTest.connector(inHsm);
    TomcatJsse.configure(remedied);

    TomcatTest.whileServingWithNativeLibrary(
        TomcatTest.connector(usual),
        port -> {
          assertFalse(Conduct.renegotiatesDuringRequests(port));
          return Peer.call(port, "TLSv1.3");
        });
    TomcatTest.whileServingWithNativeLibrary(
        remedied,
        port -> {
          assertTrue(Conduct.renegotiatesDuringRequests(port));
          return assertThrows(IOException.class, () -> Peer.call(port, "TLSv1.3"));
        });
  }

  /** Tomcat asks for the key by its alias, and PKIX knows only aliases of its own. */
  @Test
  void findsNoKeyWithPkix() throws Exception {
    Connector connector = remedied();
    SSLHostConfig host = connector.findSslHostConfigs()[0];
    host.setCertificateVerification("none");
    host.setKeyManagerAlgorithm("PKIX");

    TomcatTest.whileServingWithNativeLibrary(
        connector, port -> assertThrows(IOException.class, () -> Peer.call(port, "TLSv1.3")));
  }

  private static Connector remedied() throws Exception {
    Connector connector = mutual(TomcatTest.hostInHsm(Twin.RSA.label()));
    TomcatJsse.configure(connector);
    return connector;
  }

  private static SSLHostConfig inSoftware() throws Exception {
    return TomcatTest.host("PKCS12", Twin.RSA.softwareFile().toString(), Twin.RSA.label());
  }

  private static Connector mutual(SSLHostConfig host) throws Exception {
    host.setCertificateVerification("required");
    host.setTruststoreFile(Peer.trustStoreFile());
    host.setTruststoreType("JKS");
    host.setCiphers(String.join(",", Conduct.CHOSEN_SUITES));

    Connector connector = TomcatTest.connector(host);
    connector.addUpgradeProtocol(new Http2Protocol());
    return connector;
  }

  private static Connector trustingPemFile(SSLHostConfig host) throws Exception {
    byte[] certificate = Peer.trustStore().getCertificate("peer").getEncoded();
    String pem =
        "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
            .formatted(Base64.getMimeEncoder().encodeToString(certificate));
    Path file = Files.writeString(Path.of("peer.pem").toAbsolutePath(), pem);

    host.setCertificateVerification("required");
    host.setCaCertificateFile(file.toString());
    return TomcatTest.connector(host);
  }

  private static Conduct conductOf(Connector connector) throws Exception {
    return Peer.whileJvmTrustsStranger(
        () -> TomcatTest.whileServingWithNativeLibrary(connector, Conduct::ofServer));
  }
}
