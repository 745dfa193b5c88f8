import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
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
 * <p>It gives up the settings that only OpenSSL reads.
 */
public final class TomcatJsse {

  private TomcatJsse() {}

  /**
   * Call this after you have added the connector's hosts, and before Tomcat starts.
   *
   * @throws IllegalArgumentException if a host has a setting of OpenSSL without which Tomcat could
   *     admit other clients
   */
  public static void configure(Connector connector) {
    for (SSLHostConfig host : connector.findSslHostConfigs()) {
      if (host.getCaCertificateFile() != null || host.getCaCertificatePath() != null) {
        throw onlyOpenSsl("caCertificateFile and caCertificatePath", "truststoreFile");
      }
      if (host.getCertificateRevocationListPath() != null) {
        throw onlyOpenSsl("certificateRevocationListPath", "certificateRevocationListFile");
      }
      if (host.getOpenSslConf() != null) {
        throw onlyOpenSsl("OpenSSLConf", "the attributes of SSLHostConfig");
      }
    }

    // The class that has the setter differs between Tomcat 10 and 11.
    connector.setProperty("sslImplementationName", JSSEImplementation.class.getName());
  }

  private static IllegalArgumentException onlyOpenSsl(String setting, String replacement) {
    return new IllegalArgumentException(
        "The JDK's TLS ignores " + setting + ": use " + replacement);
  }
}
