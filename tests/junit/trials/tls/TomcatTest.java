import static org.junit.jupiter.api.Assertions.assertTrue;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.core.AprLifecycleListener;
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

  /** Tomcat's own server.xml has this listener, and its official image has the library. */
  @Test
  void servesWithNativeLibrary() throws Exception {
    Connector connector = connector(hostInHsm("rsa"));
    whileServingWithNativeLibrary(connector, port -> Peer.call(port, "TLSv1.3"));
  }

  static String serve(Handshake handshake) throws Exception {
    Connector connector = connector(hostInHsm(handshake.label()));
    return whileServing(new Tomcat(), connector, port -> Peer.call(port, handshake.protocol()));
  }

  static SSLHostConfig hostInHsm(String alias) {
    Security.addProvider(Application.HSM);
    return host("CloudHSM", System.getProperty("hsmbridge.keystore"), alias);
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
    var connector = new Connector();
    connector.setProperty("address", Peer.HOST);
    connector.setPort(0);
    connector.setProperty("SSLEnabled", "true");
    connector.setThrowOnFailure(true);
    connector.addSslHostConfig(host);
    return connector;
  }

  /** The listener unloads the library when its Tomcat ends, so other tests get the JDK's TLS. */
  static <T> T whileServingWithNativeLibrary(Connector connector, Clients<T> clients)
      throws Exception {
    var tomcat = new Tomcat();
    tomcat.getServer().addLifecycleListener(new AprLifecycleListener());
    copyNativeLibraryTo(tomcat.getServer().getCatalinaHome().toPath().resolve("bin"));
    return whileServing(
        tomcat,
        connector,
        port -> {
          assertTrue(AprLifecycleListener.isAprAvailable(), "Tomcat has loaded Tomcat Native");
          return clients.call(port);
        });
  }

  /** Tomcat looks in its own folder. Only Debian's JDK would find Debian's library. */
  private static void copyNativeLibraryTo(Path bin) throws IOException {
    Files.createDirectories(bin);
    try (var folders = Files.list(Path.of("/usr/lib"))) {
      for (Path library : folders.map(each -> each.resolve("libtcnative-1.so")).toList()) {
        Path copy = bin.resolve(library.getFileName());
        if (Files.exists(library) && !Files.exists(copy)) {
          Files.copy(library, copy);
        }
      }
    }
  }

  private static <T> T whileServing(Tomcat tomcat, Connector connector, Clients<T> clients)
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
