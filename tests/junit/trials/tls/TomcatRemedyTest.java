import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.apache.tomcat.util.net.jsse.JSSEUtil;
import org.apache.tomcat.util.net.openssl.OpenSSLConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** {@link TomcatJsse} against the newest Tomcat with the same key in software. */
class TomcatRemedyTest {

  @Test
  void keepsItsSettings() throws Exception {
    Conduct remedied = conductOf(remedied(TomcatTest.mutual(inHsm())));

    assertEquals(conductOf(TomcatTest.mutual(TomcatTest.hostInSoftware())), remedied);
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  @Test
  void bearsLoad() throws Exception {
    TomcatTest.whileServing(remedied(TomcatTest.mutual(inHsm())), Conduct::assertBearsLoad);
  }

  @Test
  void refusesRenegotiation() throws Exception {
    Connector usual = TomcatTest.connector(TomcatTest.hostInSoftware());

    assertTrue(TomcatTest.whileServing(usual, Conduct::renegotiatesDuringRequests));
    assertFalse(TomcatTest.whileServing(remedied(inHsm()), Conduct::renegotiatesDuringRequests));
  }

  @Test
  void dropsRsaKeyExchange() throws Exception {
    SSLHostConfig usual = TomcatTest.hostInSoftware();
    SSLHostConfig inHsm = inHsm();
    usual.setCiphers(String.join(",", Conduct.SUITES));
    inHsm.setCiphers(String.join(",", Conduct.SUITES));

    conductOf(remedied(inHsm))
        .assertLacksOnlyRsaKeyExchange(conductOf(TomcatTest.connector(usual)));
  }

  @Test
  void refusesSettingsThatOnlyOpenSslReads() {
    Map<String, Consumer<SSLHostConfig>> settings =
        Map.of(
            "caCertificateFile", host -> host.setCaCertificateFile("partners.pem"),
            "caCertificatePath", host -> host.setCaCertificatePath("partners"),
            "RevocationListPath", host -> host.setCertificateRevocationListPath("revoked"),
            "OpenSSLConf", host -> host.setOpenSslConf(new OpenSSLConf()),
            "disableSessionTickets", host -> host.setDisableSessionTickets(true));

    settings.forEach(
        (name, setting) -> {
          SSLHostConfig host = inHsm();
          setting.accept(host);
          assertRefuses(name, () -> remedied(host));
        });
  }

  @Test
  void refusesMutualTlsWithoutTrustStore() throws Exception {
    for (String verification : List.of("required", "optional", "optionalNoCA")) {
      SSLHostConfig host = inHsm();
      host.setCertificateVerification(verification);
      assertRefuses("set truststoreFile", () -> remedied(host));

      host.setTrustManagerClassName("com.example.Partners");
      assertDoesNotThrow(() -> remedied(host));

      // Spring Boot passes its trust store in this way.
      host.setTrustManagerClassName(null);
      host.setTrustStore(Peer.trustStore());
      assertDoesNotThrow(() -> remedied(host));
    }
  }

  /** A host takes its default from javax.net.ssl.trustStore when it is created. */
  @Test
  void refusesTheTrustStoreOfTheJvm() throws Exception {
    Peer.whileJvmTrustsStranger(
        () -> {
          SSLHostConfig usual = TomcatTest.hostInSoftware();
          SSLHostConfig inHsm = inHsm();
          for (SSLHostConfig host : List.of(usual, inHsm)) {
            host.setCertificateVerification("required");
            host.setTruststoreType("JKS");
          }

          Set<String> admitted = conductOf(TomcatTest.connector(usual)).accepted().keySet();
          assertEquals(Set.of("TLSv1.3 stranger", "TLSv1.2 stranger"), admitted);
          assertRefuses("set truststoreFile", () -> remedied(inHsm));

          SSLHostConfig withOwn = inHsm();
          withOwn.setCertificateVerification("required");
          withOwn.setTrustStore(Peer.trustStore());
          conductOf(remedied(withOwn)).assertAcceptsOnlyPeer("no ALPN", Twin.RSA);
          return null;
        });
  }

  @Test
  void refusesTrustStoreWithoutItsOwnType() throws Exception {
    SSLHostConfig host = inHsm();
    host.setCertificateVerification("required");
    host.setTruststoreFile(Peer.trustStoreFile());
    assertRefuses("set truststoreType", () -> remedied(host));

    host.getCertificates().forEach(each -> each.setCertificateKeystoreProvider("CloudHSM"));
    host.setTruststoreType("JKS");
    assertThrows(IOException.class, host::getTruststore);

    host.setTruststoreProvider("SUN");
    assertDoesNotThrow(() -> remedied(host));
  }

  @Test
  void refusesConnectorWithoutHosts() {
    var connector = new Connector();
    connector.setProperty("SSLEnabled", "true");

    assertRefuses("no host to check", () -> remedied(connector));
  }

  /** Spring Boot also gives the bean a connector without TLS, such as that for management. */
  @Test
  void checksHostsThatComeLater() {
    Connector connector = remedied(new Connector());
    SSLHostConfig host = inHsm();
    host.setCertificateVerification("required");
    TomcatTest.withTls(connector, host);

    assertRefusesToStart("set truststoreFile", connector);
  }

  @Test
  void checksHostsThatComeWhileItRuns() throws Exception {
    Connector connector = remedied(inHsm());
    SSLHostConfig host = inHsm();
    host.setHostName("partners.example.com");
    host.setCertificateVerification("required");

    TomcatTest.whileServing(
        connector,
        port -> assertRefuses("set truststoreFile", () -> connector.addSslHostConfig(host)));
  }

  @Test
  void refusesConnectorThatRuns() throws Exception {
    Connector connector = TomcatTest.connector(TomcatTest.hostInSoftware());

    TomcatTest.whileServing(
        connector, port -> assertThrows(IllegalStateException.class, () -> remedied(connector)));
  }

  @Test
  void refusesContextThatItCannotCheck() throws Exception {
    SSLHostConfig host = TomcatTest.hostInSoftware();
    SSLHostConfigCertificate certificate = host.getCertificates().iterator().next();
    certificate.setSslContext(new JSSEUtil(certificate).createSSLContext(List.of()));

    assertRefuses("SSLContext of your own", () -> remedied(host));
  }

  @Test
  void refusesToChooseAmongTheKeysOfTheHsm() {
    assertRefusesToStart("set certificateKeyAlias", remedied(TomcatTest.hostInHsm(null)));
  }

  @Test
  void keepsOcsp() throws Exception {
    try (var ca = new RevokingCa()) {
      for (boolean isEnabled : List.of(true, false)) {
        SSLHostConfig usual = ca.trustedBy(TomcatTest.hostInSoftware());
        SSLHostConfig inHsm = ca.trustedBy(inHsm());
        usual.setOcspEnabled(isEnabled);
        inHsm.setOcspEnabled(isEnabled);

        Set<String> admitted = TomcatTest.whileServing(remedied(inHsm), ca::admitted);

        assertEquals(TomcatTest.whileServing(TomcatTest.connector(usual), ca::admitted), admitted);
        assertEquals(isEnabled ? Set.of("good") : Set.of("good", "revoked"), admitted);
      }
    }
  }

  @Test
  void refusesOcspThatWouldOverruleTheRevocationList() throws Exception {
    SSLHostConfig host = inHsm();
    host.setCertificateVerification("required");
    host.setTrustStore(Peer.trustStore());
    host.setCertificateRevocationListFile("revoked.crl");
    host.setOcspEnabled(true);

    assertRefuses("remove ocspEnabled or", () -> remedied(host));
  }

  @Test
  void refusesRevocationThatItsTrustManagerIgnores() throws Exception {
    try (var ca = new RevokingCa()) {
      SSLHostConfig usual = ca.trustedBy(TomcatTest.hostInSoftware());
      SSLHostConfig inHsm = ca.trustedBy(inHsm());
      for (SSLHostConfig host : List.of(usual, inHsm)) {
        host.setOcspEnabled(true);
        host.setTruststoreAlgorithm("SunX509");
      }

      assertEquals(
          Set.of("good", "revoked"),
          TomcatTest.whileServing(TomcatTest.connector(usual), ca::admitted));
      assertRefuses("checks for revocation", () -> remedied(inHsm));

      SSLHostConfig withOwn = ca.trustedBy(inHsm());
      withOwn.setTrustManagerClassName("com.example.Partners");
      withOwn.setCertificateRevocationListFile(ca.file("revoked.crl"));
      assertRefuses("checks for revocation", () -> remedied(withOwn));
    }
  }

  /** Tomcat asks for the key by its alias, and PKIX knows only aliases of its own. */
  @Test
  void findsNoKeyWithPkix() throws Exception {
    SSLHostConfig host = inHsm();
    host.setKeyManagerAlgorithm("PKIX");

    TomcatTest.whileServing(
        remedied(host), port -> assertThrows(IOException.class, () -> Peer.call(port, "TLSv1.3")));
  }

  private static SSLHostConfig inHsm() {
    return TomcatTest.hostInHsm(Twin.RSA.label());
  }

  private static Connector remedied(SSLHostConfig host) {
    return remedied(TomcatTest.connector(host));
  }

  private static Connector remedied(Connector connector) {
    TomcatJsse.configure(connector);
    return connector;
  }

  private static Conduct conductOf(Connector connector) throws Exception {
    return TomcatTest.whileServing(connector, Conduct::ofServer);
  }

  private static Void assertRefuses(String words, Executable call) {
    String message = assertThrows(IllegalArgumentException.class, call).getMessage();
    assertTrue(message.contains(words), message);
    return null;
  }

  private static void assertRefusesToStart(String words, Connector connector) {
    Throwable cause =
        assertThrows(LifecycleException.class, () -> TomcatTest.whileServing(connector, port -> 0));
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    assertTrue(cause.getMessage().contains(words), cause.getMessage());
  }
}
