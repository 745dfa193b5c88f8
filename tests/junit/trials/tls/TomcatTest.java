import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.security.Security;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.apache.coyote.http2.Http2Protocol;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.junit.jupiter.api.Test;

/** Embedded Tomcat, with the attributes of SSLHostConfig and Certificate in config/http.html. */
class TomcatTest {

  @Test
  void serves() throws Exception {
    Handshake.tryAll(TomcatTest::serve);
  }

  static String serve(Handshake handshake) throws Exception {
    Connector connector = connector(hostInHsm(handshake.label()));
    return whileServing(connector, port -> Peer.call(port, handshake.protocol()));
  }

  static SSLHostConfig hostInHsm(String alias) {
    Security.addProvider(Application.HSM);
    return host("CloudHSM", System.getProperty("hsmbridge.keystore"), alias);
  }

  static SSLHostConfig hostInSoftware() throws Exception {
    return host("PKCS12", Twin.RSA.softwareFile().toString(), Twin.RSA.label());
  }

  /** Returns a connector with mutual TLS, HTTP/2 and the suites that a team has chosen. */
  static Connector mutual(SSLHostConfig host) throws Exception {
    host.setCertificateVerification("required");
    host.setTruststoreFile(Peer.trustStoreFile());
    host.setTruststoreType("JKS");
    host.setCiphers(String.join(",", Conduct.CHOSEN_SUITES));

    Connector connector = connector(host);
    connector.addUpgradeProtocol(new Http2Protocol());
    return connector;
  }

  static SSLHostConfig host(String type, String file, String alias) {
    var host = new SSLHostConfig();
    var certificate = new SSLHostConfigCertificate(host, SSLHostConfigCertificate.Type.UNDEFINED);
    certificate.setCertificateKeystoreType(type);
    certificate.setCertificateKeystoreFile(file);
    certificate.setCertificateKeystorePassword("changeit");
    certificate.setCertificateKeyAlias(alias);
    host.addCertificate(certificate);
    return host;
  }

  static Connector connector(SSLHostConfig host) {
    return withTls(new Connector(), host);
  }

  static Connector withTls(Connector connector, SSLHostConfig host) {
    connector.setProperty("address", Peer.HOST);
    connector.setPort(0);
    connector.setProperty("SSLEnabled", "true");
    connector.setThrowOnFailure(true);
    connector.addSslHostConfig(host);
    return connector;
  }

  static <T> T whileServing(Connector connector, Clients<T> clients) throws Exception {
    return whileServing(new Tomcat(), connector, clients);
  }

  static <T> T whileServing(Tomcat tomcat, Connector connector, Clients<T> clients)
      throws Exception {
    tomcat.setSilent(true);
    tomcat.setConnector(connector);
    Context context = tomcat.addContext("", null);
    Tomcat.addServlet(context, "empty", new EmptyPage()).addMapping("/");

    try {
      tomcat.start();
      return clients.call(connector.getLocalPort());
    } finally {
      tomcat.stop();
      tomcat.destroy();
    }
  }

  private static final class EmptyPage extends HttpServlet {
    private static final long serialVersionUID = 1;

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) {}
  }
}
