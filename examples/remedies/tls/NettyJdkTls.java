import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;

/**
 * Replaces the call of {@code build()} on your own {@code SslContextBuilder}, for a server or a
 * client. Netty then uses the JDK's TLS in place of BoringSSL, which needs the key's bytes.
 *
 * <p>It gives up what only BoringSSL has: {@code enableOcsp}, NPN and {@code OpenSslContextOption}.
 * To refuse renegotiation as BoringSSL does, start a server with {@code
 * -Djdk.tls.rejectClientInitiatedRenegotiation=true}.
 */
public final class NettyJdkTls {

  private NettyJdkTls() {}

  /** Builds the context with these key managers in place of the builder's key. */
  public static SslContext build(SslContextBuilder builder, KeyManagerFactory keyManagers)
      throws SSLException {
    return builder.keyManager(keyManagers).sslProvider(SslProvider.JDK).build();
  }
}
