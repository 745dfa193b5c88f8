import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.security.AlgorithmConstraints;
import java.security.AlgorithmParameters;
import java.security.CryptoPrimitive;
import java.security.Key;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;

/**
 * Replaces the call of {@code build()} on your own {@code SslContextBuilder}, for a server or a
 * client. Netty then uses the JDK's TLS in place of BoringSSL. Your trust managers, {@code
 * clientAuth} and the check of the host name stay. A server refuses renegotiation, as BoringSSL
 * does, and has no RSA key exchange.
 *
 * <pre>SslContext context = NettyJdkTls.build(SslContextBuilder.forServer(keys), keys);</pre>
 *
 * <p><b>Symptom:</b> With netty-tcnative, a handshake fails with {@code does not support encoding},
 * and a server's clients get the alert {@code internal_error}. With the JDK's TLS and a {@code
 * PrivateKey}, the builder fails with {@code Key protection algorithm not found}.
 *
 * <p><b>Reason:</b> Netty gives the bytes of a key manager's key to BoringSSL, and copies a {@code
 * PrivateKey} into a PKCS#12 keystore for the JDK. A key in the HSM has no bytes.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>A server drops the suites {@code TLS_RSA_…}, even if you name them. It could be a padding
 *       oracle with them: the JDK hides only a {@code BadPaddingException}, and AWS does not
 *       document what its provider throws.
 *   <li>{@code enableOcsp} and NPN make the call fail. Each {@code OpenSslContextOption} is
 *       ignored, and the builder does not show this class whether it has one.
 *   <li>{@code ciphers} needs the JDK's names. With OpenSSL's, each connection fails. TLS 1.3 has
 *       ChaCha20 only if you name that suite.
 *   <li>To change an engine's {@code SSLParameters}, start from its own: new ones would allow
 *       renegotiation again.
 *   <li>An EC key needs the security property of the remedy {@code preferred.security}.
 * </ul>
 */
public final class NettyJdkTls {

  private NettyJdkTls() {}

  /**
   * Builds the context with these key managers in place of the builder's key.
   *
   * @throws IllegalArgumentException if all suites of a server have RSA key exchange
   */
  public static SslContext build(SslContextBuilder builder, KeyManagerFactory keyManagers)
      throws SSLException {
    SslContext context = builder.keyManager(keyManagers).sslProvider(SslProvider.JDK).build();
    if (context.isClient()) {
      return context;
    }

    // Only a context shows which suites its builder has.
    return new Server(builder.ciphers(withoutRsaKeyExchange(context.cipherSuites())).build());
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

  /** Netty's {@code DelegatingSslContext} would lose the builder's {@code startTls}. */
  private static final class Server extends SslContext {
    private final SslContext built;

    Server(SslContext built) {
      this.built = built;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
      return OneHandshake.imposeOn(built.newEngine(allocator));
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
      return OneHandshake.imposeOn(built.newEngine(allocator, host, port));
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, boolean unused) {
      return withOneHandshake(built.newHandler(allocator));
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, boolean unused, Executor tasks) {
      return withOneHandshake(built.newHandler(allocator, tasks));
    }

    @Override
    protected SslHandler newHandler(
        ByteBufAllocator allocator, String host, int port, boolean unused) {
      return withOneHandshake(built.newHandler(allocator, host, port));
    }

    @Override
    protected SslHandler newHandler(
        ByteBufAllocator allocator, String host, int port, boolean unused, Executor tasks) {
      return withOneHandshake(built.newHandler(allocator, host, port, tasks));
    }

    private static SslHandler withOneHandshake(SslHandler handler) {
      OneHandshake.imposeOn(handler.engine());
      return handler;
    }

    @Override
    public boolean isClient() {
      return false;
    }

    @Override
    public List<String> cipherSuites() {
      return built.cipherSuites();
    }

    @Override
    public SSLSessionContext sessionContext() {
      return built.sessionContext();
    }

    @Override
    @SuppressWarnings("deprecation") // Each SslContext must still have this method.
    public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
      return built.applicationProtocolNegotiator();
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
