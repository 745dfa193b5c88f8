import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
    host.setTrustStore(Peer.trustStore());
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
