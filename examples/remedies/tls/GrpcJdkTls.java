import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;

/**
 * Replaces the call of {@code build()} on your builder from {@code GrpcSslContexts}, for a server
 * or a client. gRPC then uses the JDK's TLS in place of BoringSSL, which needs the key's bytes.
 *
 * <p>It gives up what only BoringSSL has: {@code enableOcsp}, NPN and {@code OpenSslContextOption}.
 * To refuse renegotiation as BoringSSL does, start a server with {@code
 * -Djdk.tls.rejectClientInitiatedRenegotiation=true}.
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

  /** Builds the context with these key managers in place of the builder's key. */
  public static SslContext build(SslContextBuilder builder, KeyManagerFactory keyManagers)
      throws SSLException {
    // GrpcSslContexts.configure(builder, SslProvider.JDK) would replace your cipher suites.
    return builder
        .keyManager(keyManagers)
        .sslProvider(SslProvider.JDK)
        .applicationProtocolConfig(HTTP_2)
        .build();
  }
}
