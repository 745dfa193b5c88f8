import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.security.AlgorithmConstraints;
import java.security.AlgorithmParameters;
import java.security.CryptoPrimitive;
import java.security.Key;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.apache.catalina.LifecycleState;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLContext;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfig.CertificateVerification;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.apache.tomcat.util.net.SSLUtil;
import org.apache.tomcat.util.net.jsse.JSSEImplementation;
import org.apache.tomcat.util.net.jsse.JSSEUtil;

/**
 * Makes a connector of Tomcat use the JDK's TLS in place of OpenSSL. It refuses renegotiation, as
 * OpenSSL does, and has no RSA key exchange. Whenever Tomcat loads a host, this class refuses the
 * settings with which the JDK's TLS could admit other clients than OpenSSL.
 *
 * <p>With a server.xml, put the compiled class into Tomcat's folder {@code lib}, and name it in the
 * connector's {@code sslImplementationName}. In Spring Boot, declare this bean:
 *
 * <pre>
 * &#64;Bean
 * TomcatConnectorCustomizer jsse() {
 *   return TomcatJsse::configure;
 * }
 * </pre>
 *
 * <p><b>Symptom:</b> The connector does not start, because of a {@code NullPointerException} in
 * {@code OpenSSLContext.addCertificate}. Production may have OpenSSL where your tests do not.
 *
 * <p><b>Reason:</b> OpenSSL needs the key's bytes, and a key in the HSM has none. The JDK's TLS
 * works without them, so Tomcat's warning about them is harmless there. Tomcat chooses OpenSSL:
 *
 * <ul>
 *   <li>with its own server.xml, if the machine has Tomcat Native, as the official image does;
 *   <li>with {@code OpenSSLLifecycleListener}, on JDK 22 or newer, if it finds the library;
 *   <li>in Spring Boot, if the machine has Tomcat Native; since 3.5, only with {@code
 *       server.tomcat.use-apr}.
 * </ul>
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>It refuses what only OpenSSL reads: {@code caCertificateFile}, {@code caCertificatePath},
 *       {@code certificateRevocationListPath}, {@code OpenSSLConf} and {@code
 *       disableSessionTickets}. CloudHSM's keystore needs a {@code certificateKeyAlias}.
 *   <li>Mutual TLS needs a trust store of its own, not that of {@code javax.net.ssl.trustStore}.
 *   <li>For revocation, set either {@code certificateRevocationListFile} or {@code ocspEnabled}.
 *       Both are off by default. With OCSP, Tomcat admits a revoked client while the responder is
 *       down, unless {@code ocspSoftFail} is false.
 *   <li>Tomcat 11.0.18 has {@code ocspEnabled}, and 11.0.15 and 10.1.50 lack it. With OpenSSL and
 *       {@code caCertificateFile}, those ask OCSP responders by default, and this class cannot see
 *       whether you relied on that. So there, mutual TLS needs a revocation list, a trust manager
 *       of your own, or {@code revocationEnabled}. The last refuses all clients until you set up
 *       the JDK's check, as with the security property {@code ocsp.enable}.
 *   <li>The server cannot ask for a certificate after the handshake, as {@code CLIENT-CERT} does
 *       without {@code certificateVerification}. {@code optionalNoCA} acts as {@code optional}.
 *   <li>It drops the suites {@code TLS_RSA_…}, even if you name them. The server could be a padding
 *       oracle with them.
 *   <li>In a Tomcat without {@code cipherSuites}, list the suites of TLS 1.3 in {@code ciphers} if
 *       you set that, or you lose TLS 1.3.
 *   <li>With the {@code keyManagerAlgorithm} PKIX, each handshake fails. Leave it at SunX509.
 *   <li>An EC key needs the security property of the remedy {@code preferred.security}.
 * </ul>
 */
public final class TomcatJsse extends JSSEImplementation {
  private static final String HSM = "CloudHSM";

  /** Tomcat calls this for {@code sslImplementationName}. */
  public TomcatJsse() {}

  /**
   * Chooses this class for a connector of an embedded Tomcat. Call it before Tomcat starts.
   *
   * <p>It checks the hosts' settings at once too, because such a Tomcat only logs a connector that
   * fails. A missing alias shows only at the start, when Tomcat loads the keystore.
   *
   * @throws IllegalArgumentException for a host that is refused, or a connector for TLS without any
   * @throws IllegalStateException if the connector has already chosen its TLS
   */
  public static void configure(Connector connector) {
    if (connector.getState() != LifecycleState.NEW) {
      throw new IllegalStateException(
          "The connector has already chosen its TLS: call TomcatJsse.configure before it starts");
    }
    SSLHostConfig[] hosts = connector.findSslHostConfigs();
    if (hosts.length == 0 && Boolean.TRUE.equals(connector.getProperty("SSLEnabled"))) {
      throw new IllegalArgumentException(
          "The connector has no host to check: add its hosts before you call TomcatJsse.configure");
    }
    for (SSLHostConfig host : hosts) {
      check(host);
    }

    // The class that has the setter differs between Tomcat 10 and 11.
    connector.setProperty("sslImplementationName", TomcatJsse.class.getName());
  }

  @Override
  public SSLUtil getSSLUtil(SSLHostConfigCertificate certificate) {
    check(certificate.getSSLHostConfig());
    return new Tls(certificate);
  }

  private static void check(SSLHostConfig host) {
    if (host.getCaCertificateFile() != null || host.getCaCertificatePath() != null) {
      throw refusal(
          host, "the JDK ignores caCertificateFile and caCertificatePath", "use truststoreFile");
    }
    if (host.getCertificateRevocationListPath() != null) {
      throw refusal(
          host,
          "the JDK ignores certificateRevocationListPath",
          "use certificateRevocationListFile");
    }
    if (host.getOpenSslConf() != null) {
      throw refusal(host, "the JDK ignores OpenSSLConf", "use the attributes of SSLHostConfig");
    }
    if (host.getDisableSessionTickets()) {
      throw refusal(host, "the JDK ignores disableSessionTickets", "remove it");
    }
    for (SSLHostConfigCertificate certificate : host.getCertificates()) {
      if (certificate.getSslContext() != certificate.getSslContextGenerated()) {
        throw refusal(host, "nobody can check an SSLContext of your own", "set a keystore instead");
      }
    }

    if (host.getCertificateVerification() != CertificateVerification.NONE) {
      checkTrust(host);
      checkRevocation(host);
    }
  }

  private static void checkTrust(SSLHostConfig host) {
    if (hasOwnTrustManager(host)) {
      return;
    }

    // Tomcat's default is the store for the JVM's outgoing calls, which often has public CAs.
    // Without it, only a store that was set as an object remains, as Spring Boot sets one.
    String file = host.getTruststoreFile();
    if (file != null && file.equals(System.getProperty("javax.net.ssl.trustStore"))) {
      host.setTruststoreFile(null);
    }

    if (host.getTruststoreFile() != null && HSM.equalsIgnoreCase(host.getTruststoreType())) {
      throw refusal(
          host,
          "Tomcat would read the trust store as a keystore of the HSM",
          "set truststoreType, and truststoreProvider if you name the keystore's provider");
    }
    try {
      if (host.getTruststore() == null) {
        throw refusal(
            host,
            "the JDK would admit all clients of the JVM's CAs",
            "set truststoreFile to your clients' CAs, in another file than"
                + " javax.net.ssl.trustStore");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void checkRevocation(SSLHostConfig host) {
    String list = host.getCertificateRevocationListFile();
    boolean hasList = list != null && !list.isEmpty();
    Optional<Boolean> ocspEnabled = ocspEnabledOf(host);
    boolean hasOcsp = ocspEnabled.orElse(false);
    boolean checksRevocation = hasList || hasOcsp || host.getRevocationEnabled();

    if (hasList && hasOcsp) {
      throw refusal(
          host,
          "the JDK ignores the revocation list whenever an OCSP responder answers",
          "remove ocspEnabled or certificateRevocationListFile");
    }
    if (ocspEnabled.isEmpty() && !checksRevocation && !hasOwnTrustManager(host)) {
      throw refusal(
          host,
          "this Tomcat asks OCSP responders by default only with OpenSSL",
          "upgrade to one that has ocspEnabled, or set certificateRevocationListFile");
    }

    boolean isPkix = "PKIX".equalsIgnoreCase(host.getTruststoreAlgorithm());
    if (checksRevocation && (hasOwnTrustManager(host) || !isPkix)) {
      throw refusal(
          host,
          "only the trust manager PKIX checks for revocation",
          "remove trustManagerClassName and truststoreAlgorithm, and set truststoreFile");
    }
  }

  /** Returns nothing in a Tomcat that lacks the setting, such as that of Spring Boot 3.2. */
  private static Optional<Boolean> ocspEnabledOf(SSLHostConfig host) {
    try {
      return Optional.of((Boolean) SSLHostConfig.class.getMethod("getOcspEnabled").invoke(host));
    } catch (ReflectiveOperationException olderTomcat) {
      return Optional.empty();
    }
  }

  private static boolean hasOwnTrustManager(SSLHostConfig host) {
    return host.getTrustManagerClassName() != null && !host.getTrustManagerClassName().isEmpty();
  }

  private static IllegalArgumentException refusal(
      SSLHostConfig host, String reason, String remedy) {
    return new IllegalArgumentException(
        "TomcatJsse refuses the host %s, because %s: %s"
            .formatted(host.getHostName(), reason, remedy));
  }

  /** With these suites, the HSM would decrypt the PKCS#1 v1.5 data of any client. */
  private static List<String> withoutRsaKeyExchange(List<String> suites) {
    List<String> kept = suites.stream().filter(name -> !name.matches("(TLS|SSL)_RSA_.*")).toList();
    if (kept.isEmpty()) {
      throw new IllegalArgumentException(
          "A server with a key in the HSM must not use RSA key exchange: add a TLS_ECDHE_ suite");
    }
    return kept;
  }

  private static final class Tls extends JSSEUtil {
    Tls(SSLHostConfigCertificate certificate) {
      super(certificate);
    }

    @Override
    public String[] getEnabledCiphers() {
      return withoutRsaKeyExchange(List.of(super.getEnabledCiphers())).toArray(String[]::new);
    }

    @Override
    public KeyManager[] getKeyManagers() throws Exception {
      if (certificate.getCertificateKeyAlias() == null) {
        KeyStore keys = certificate.getCertificateKeystore();
        if (keys != null && HSM.equalsIgnoreCase(keys.getType())) {
          throw refusal(
              sslHostConfig, "Tomcat would take any key of the HSM", "set certificateKeyAlias");
        }
      }
      return super.getKeyManagers();
    }

    /** It returns a proxy, because the methods of Tomcat's context differ between releases. */
    @Override
    public SSLContext createSSLContextInternal(List<String> protocols)
        throws NoSuchAlgorithmException {
      SSLContext usual = super.createSSLContextInternal(protocols);
      InvocationHandler forward =
          (proxy, method, arguments) -> {
            try {
              Object result = method.invoke(usual, arguments);
              return result instanceof SSLEngine engine ? OneHandshake.imposeOn(engine) : result;
            } catch (InvocationTargetException e) {
              throw e.getCause();
            }
          };

      Class<?>[] type = {SSLContext.class};
      return (SSLContext) Proxy.newProxyInstance(SSLContext.class.getClassLoader(), type, forward);
    }
  }

  /** The JDK asks these constraints in each handshake, and they permit nothing after the first. */
  private record OneHandshake(SSLEngine engine) implements AlgorithmConstraints {
    static SSLEngine imposeOn(SSLEngine engine) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setAlgorithmConstraints(new OneHandshake(engine));
      engine.setSSLParameters(parameters);
      return engine;
    }

    /**
     * The Javadoc of {@code SSLEngine.getSession} names this suite for a new connection. TLS 1.3
     * has no second handshake, and has its session before it checks the client's certificate.
     */
    private boolean isFirst() {
      SSLSession session = engine.getSession();
      return session.getCipherSuite().equals("SSL_NULL_WITH_NULL_NULL")
          || session.getProtocol().equals("TLSv1.3");
    }

    @Override
    public boolean permits(Set<CryptoPrimitive> uses, String name, AlgorithmParameters unused) {
      return isFirst();
    }

    @Override
    public boolean permits(Set<CryptoPrimitive> uses, Key key) {
      return isFirst();
    }

    @Override
    public boolean permits(
        Set<CryptoPrimitive> uses, String name, Key key, AlgorithmParameters unused) {
      return isFirst();
    }
  }
}
