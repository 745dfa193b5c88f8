package io.hsmbridge.socket;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLContext;

/**
 * A daemon that listens on TCP, behind TLS 1.3 with client certificates. Its certificate must be
 * for the host, a name or an address. The context has the trusted CA, and the client's certificate
 * and key.
 */
public record TlsEndpoint(String host, int port, SSLContext context) implements Endpoint {

  /** Detects a dead connection within a minute: routers forget idle ones. */
  private static final Map<String, Integer> KEEP_ALIVE =
      Map.of("TCP_KEEPIDLE", 30, "TCP_KEEPINTERVAL", 10, "TCP_KEEPCOUNT", 3);

  @Override
  public Wire connect(Duration timeout) throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    InetSocketAddress proxy = SocksProxy.addressFor(authority());
    if (proxy != null && SocksProxy.canResolve(host)) {
      try {
        return connect(InetSocketAddress.createUnresolved(host, port), proxy, deadline);
      } catch (NoRouteToHostException | EOFException e) {
        // The name may be one that only this computer knows. `ssh -D` grants every request, and
        // then hangs up.
        if (new InetSocketAddress(host, port).isUnresolved()) {
          throw e;
        }
      }
    }
    return connect(new InetSocketAddress(host, port), proxy, deadline);
  }

  private Wire connect(InetSocketAddress address, InetSocketAddress proxy, long deadline)
      throws IOException {
    InetSocketAddress next = proxy == null ? address : proxy;
    if (next.isUnresolved()) {
      throw new IOException("the name " + next.getHostString() + " is not known");
    }

    SocketChannel channel = SocketChannel.open();
    SocketWire plain = SocketWire.connect(channel, next, deadline);
    try {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      keepAlive(channel);
      if (proxy != null) {
        new SocksProxy(proxy, plain, deadline).forward(address);
      }

      TlsWire wire = new TlsWire(plain, context.createSSLEngine(host, port));
      wire.handshake(deadline);
      return wire;
    } catch (IOException | RuntimeException | Error e) {
      plain.close();
      throw e;
    }
  }

  @SuppressWarnings("unchecked")
  private static void keepAlive(SocketChannel channel) throws IOException {
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    for (SocketOption<?> option : channel.supportedOptions()) {
      if (KEEP_ALIVE.containsKey(option.name())) {
        channel.setOption((SocketOption<Integer>) option, KEEP_ALIVE.get(option.name()));
      }
    }
  }

  @Override
  public String toString() {
    return "the server " + authority();
  }

  private String authority() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
