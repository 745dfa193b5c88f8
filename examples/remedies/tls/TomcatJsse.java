import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfig.CertificateVerification;
import org.apache.tomcat.util.net.jsse.JSSEImplementation;

/**
 * Makes a connector of an embedded Tomcat use the JDK's TLS in place of OpenSSL, which needs the
 * key's bytes. In Spring Boot, declare this bean:
 *
 * <pre>
 * &#64;Bean
 * TomcatConnectorCustomizer jsse() {
 *   return TomcatJsse::configure;
 * }
 * </pre>
 *
 * <p>It gives up the settings that only OpenSSL reads. To refuse renegotiation as OpenSSL does,
 * start Java with {@code -Djdk.tls.rejectClientInitiatedRenegotiation=true}.
 */
public final class TomcatJsse {

  private TomcatJsse() {}

  /**
   * Call this after you have added the connector's hosts, and before Tomcat starts.
   *
   * @throws IllegalArgumentException if the JDK's TLS could admit other clients than OpenSSL
   */
  public static void configure(Connector connector) {
    for (SSLHostConfig host : connector.findSslHostConfigs()) {
      if (host.getCaCertificateFile() != null || host.getCaCertificatePath() != null) {
        throw onlyOpenSsl("caCertificateFile and caCertificatePath", "a trust store");
      }
      if (host.getCertificateRevocationListPath() != null) {
        throw onlyOpenSsl("certificateRevocationListPath", "certificateRevocationListFile");
      }
      if (host.getOpenSslConf() != null) {
        throw onlyOpenSsl("OpenSSLConf", "the attributes of SSLHostConfig");
      }
      if (host.getCertificateVerification() != CertificateVerification.NONE && !hasTrust(host)) {
        throw new IllegalArgumentException(
            "Name a trust store, or the JDK's TLS admits all clients of the JVM's default CAs");
      }
    }

    // The class that has the setter differs between Tomcat 10 and 11.
    connector.setProperty("sslImplementationName", JSSEImplementation.class.getName());
  }

  private static boolean hasTrust(SSLHostConfig host) {
    String manager = host.getTrustManagerClassName();
    try {
      return (manager != null && !manager.isEmpty())
          || host.getTruststoreFile() != null
          || host.getTruststore() != null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static IllegalArgumentException onlyOpenSsl(String setting, String replacement) {
    return new IllegalArgumentException(
        "The JDK's TLS ignores " + setting + ": use " + replacement);
  }
}
