import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.Base64;
import java.util.Set;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.jsse.JSSEImplementation;
import org.junit.jupiter.api.Test;

/** {@link TomcatJsse} against Tomcat Native with the same key in software. */
class TomcatNativeRemedyTest {

  @Test
  void keepsItsSettings() throws Exception {
    Connector usual = TomcatTest.mutual(TomcatTest.hostInSoftware());

    Conduct remedied = conductOf(remedied());

    assertEquals(conductOf(usual), remedied);
    assertTrue(usual.getProperty("sslImplementationName").toString().contains("OpenSSL"));
    remedied.assertAcceptsOnlyPeer("h2", Twin.RSA);
  }

  @Test
  void bearsLoad() throws Exception {
    TomcatNativeTest.whileServing(remedied(), Conduct::assertBearsLoad);
  }

  /** The reason why the remedy refuses that setting. */
  @Test
  void jsseTrustsTheJvmInPlaceOfCaCertificateFile() throws Exception {
    Connector usual = trustingPemFile(TomcatTest.hostInSoftware());
    Connector jsse = trustingPemFile(TomcatTest.hostInHsm(Twin.RSA.label()));
    jsse.setProperty("sslImplementationName", JSSEImplementation.class.getName());

    assertEquals(Set.of("TLSv1.3 peer", "TLSv1.2 peer"), conductOf(usual).accepted().keySet());
    assertEquals(
        Set.of("TLSv1.3 stranger", "TLSv1.2 stranger"), conductOf(jsse).accepted().keySet());
  }

  /** The JDK would trust all of its default CAs, so the remedy refuses such a host. */
  @Test
  void openSslAdmitsNobodyWithoutTrustStore() throws Exception {
    SSLHostConfig usual = TomcatTest.hostInSoftware();
    usual.setCertificateVerification("required");
    assertEquals(Set.of(), conductOf(TomcatTest.connector(usual)).accepted().keySet());
  }

  @Test
  void refusesRenegotiationTooButLosesTls13() throws Exception {
    SSLHostConfig usual = TomcatTest.hostInSoftware();
    SSLHostConfig inHsm = TomcatTest.hostInHsm(Twin.RSA.label());
    usual.setCiphers("ECDHE-RSA-AES256-GCM-SHA384");
    inHsm.setCiphers("ECDHE-RSA-AES256-GCM-SHA384");
    Connector remedied = TomcatTest.connector(inHsm);
    TomcatJsse.configure(remedied);

    TomcatNativeTest.whileServing(
        TomcatTest.connector(usual),
        port -> {
          assertFalse(Conduct.renegotiatesDuringRequests(port));
          return Peer.call(port, "TLSv1.3");
        });
    TomcatNativeTest.whileServing(
        remedied,
        port -> {
          assertFalse(Conduct.renegotiatesDuringRequests(port));
          return assertThrows(IOException.class, () -> Peer.call(port, "TLSv1.3"));
        });
  }

  /** The reason why the remedy refuses mutual TLS without a check for revocation in this Tomcat. */
  @Test
  void changingFromCaCertificateFileToTrustStoreLosesOcsp() throws Exception {
    try (var ca = new RevokingCa()) {
      SSLHostConfig usual = TomcatTest.hostInSoftware();
      usual.setCertificateVerification("required");
      usual.setCaCertificateFile(ca.file("ca.pem"));
      SSLHostConfig jsse = ca.trustedBy(TomcatTest.hostInHsm("rsa"));
      Connector connector = TomcatTest.connector(jsse);

      assertEquals(
          Set.of("good"), TomcatNativeTest.whileServing(TomcatTest.connector(usual), ca::admitted));
      var refusal =
          assertThrows(IllegalArgumentException.class, () -> TomcatJsse.configure(connector));
      assertTrue(refusal.getMessage().contains("upgrade to one that has ocspEnabled"));

      connector.setProperty("sslImplementationName", JSSEImplementation.class.getName());
      assertEquals(
          Set.of("good", "revoked"), TomcatNativeTest.whileServing(connector, ca::admitted));
    }
  }

  @Test
  void revocationEnabledAdmitsNobodyUntilTheJdkAsksTheResponder() throws Exception {
    try (var ca = new RevokingCa()) {
      SSLHostConfig host = ca.trustedBy(TomcatTest.hostInHsm("rsa"));
      host.setRevocationEnabled(true);
      Connector connector = TomcatTest.connector(host);
      TomcatJsse.configure(connector);

      TomcatNativeTest.whileServing(
          connector,
          port -> {
            assertEquals(Set.of(), ca.admitted(port));
            Security.setProperty("ocsp.enable", "true");
            assertEquals(Set.of("good"), ca.admitted(port));
            return null;
          });
    } finally {
      Security.setProperty("ocsp.enable", "false");
    }
  }

  @Test
  void keepsTheRevocationList() throws Exception {
    try (var ca = new RevokingCa()) {
      SSLHostConfig host = ca.trustedBy(TomcatTest.hostInHsm("rsa"));
      host.setCertificateRevocationListFile(ca.file("revoked.crl"));
      Connector connector = TomcatTest.connector(host);
      TomcatJsse.configure(connector);

      assertEquals(Set.of("good"), TomcatNativeTest.whileServing(connector, ca::admitted));
    }
  }

  private static Connector remedied() throws Exception {
    SSLHostConfig host = TomcatTest.hostInHsm(Twin.RSA.label());
    // The remedy wants a check for revocation here. The JDK makes none of a trusted certificate.
    host.setRevocationEnabled(true);
    Connector connector = TomcatTest.mutual(host);
    TomcatJsse.configure(connector);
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
        () -> TomcatNativeTest.whileServing(connector, Conduct::ofServer));
  }
}
