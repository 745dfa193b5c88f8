import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.DelegatingSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.security.AlgorithmConstraints;
import java.security.AlgorithmParameters;
import java.security.CryptoPrimitive;
import java.security.Key;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/**
 * Replaces the call of {@code build()} on your builder from {@code GrpcSslContexts}, for a server
 * or a client. gRPC then uses the JDK's TLS in place of BoringSSL. Your trust managers, {@code
 * clientAuth} and the check of the host name stay. A server refuses renegotiation, as BoringSSL
 * does, and has no RSA key exchange.
 *
 * <pre>
 * SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forServer(keys));
 * var credentials = NettySslContextServerCredentials.create(GrpcJdkTls.build(builder, keys));
 * </pre>
 *
 * <p><b>Symptom:</b> A call fails with {@code UNAVAILABLE: io exception}. The cause is {@code
 * TLSV1_ALERT_INTERNAL_ERROR} for a server's key, and {@code does not support encoding} for a
 * client's.
 *
 * <p><b>Reason:</b> grpc-netty-shaded gives the key's bytes to its BoringSSL, and a key in the HSM
 * has none. It has failed with another HSM too: https://github.com/grpc/grpc-java/issues/3788.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>{@code TlsServerCredentials} and {@code TlsChannelCredentials} have no such builder. Change
 *       to {@code GrpcSslContexts}, or use the remedy {@code grpc.options}.
 *   <li>A server drops the suites {@code TLS_RSA_…}, even if you name them. It could be a padding
 *       oracle with them.
 *   <li>{@code enableOcsp} makes the call fail, and there is no NPN. Each {@code
 *       OpenSslContextOption} is ignored, and the builder does not show this class whether it has
 *       one.
 *   <li>{@code ciphers} needs the JDK's names. With OpenSSL's, each connection fails.
 *   <li>An EC key needs the security property of the remedy {@code preferred.security}.
 * </ul>
 */
public final class GrpcJdkTls {
  /** gRPC has also asked BoringSSL for NPN, which the JDK refuses. */
  private static final ApplicationProtocolConfig HTTP_2 =
      new ApplicationProtocolConfig(
          Protocol.ALPN,
          SelectorFailureBehavior.NO_ADVERTISE,
          SelectedListenerFailureBehavior.ACCEPT,
          "h2");

  private GrpcJdkTls() {}

  /**
   * Builds the context with these key managers in place of the builder's key.
   *
   * @throws IllegalArgumentException if all suites of a server have RSA key exchange
   */
  public static SslContext build(SslContextBuilder builder, KeyManagerFactory keyManagers)
      throws SSLException {
    // GrpcSslContexts.configure(builder, SslProvider.JDK) would replace your cipher suites.
    builder.keyManager(keyManagers).sslProvider(SslProvider.JDK).applicationProtocolConfig(HTTP_2);
    SslContext context = builder.build();
    if (context.isClient()) {
      return context;
    }

    // Only a context shows which suites its builder has.
    builder.ciphers(withoutRsaKeyExchange(context.cipherSuites()));
    return new DelegatingSslContext(builder.build()) {
      @Override
      protected void initEngine(SSLEngine engine) {
        OneHandshake.imposeOn(engine);
      }
    };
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
