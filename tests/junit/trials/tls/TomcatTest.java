import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.security.Security;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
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
    Security.addProvider(Application.HSM);
    var host = new SSLHostConfig();
    var certificate = new SSLHostConfigCertificate(host, SSLHostConfigCertificate.Type.UNDEFINED);
    certificate.setCertificateKeystoreType("CloudHSM");
    certificate.setCertificateKeystoreFile(System.getProperty("hsmbridge.keystore"));
    certificate.setCertificateKeystorePassword("changeit");
    certificate.setCertificateKeyAlias(handshake.label());
    host.addCertificate(certificate);

    var connector = new Connector();
    connector.setProperty("address", Peer.HOST);
    connector.setPort(0);
    connector.setProperty("SSLEnabled", "true");
    connector.addSslHostConfig(host);

    var tomcat = new Tomcat();
    tomcat.setSilent(true);
    tomcat.setConnector(connector);
    Context context = tomcat.addContext("", null);
    Tomcat.addServlet(context, "empty", new EmptyPage()).addMapping("/");

    try {
      tomcat.start();
      return Peer.call(connector.getLocalPort(), handshake.protocol());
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
