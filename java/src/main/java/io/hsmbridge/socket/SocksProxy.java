package io.hsmbridge.socket;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Authenticator;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The SOCKS proxy of {@code -DsocksProxyHost}, which the JDK uses for sockets but not for channels.
 * RFC 1928 has the messages, and RFC 1929 the login.
 */
record SocksProxy(InetSocketAddress address, Wire wire, long deadline) {

  private static final int VERSION = 5;
  private static final int NO_LOGIN = 0;
  private static final int PASSWORD = 2;
  private static final int CONNECT = 1;
  private static final int IPV4 = 1;
  private static final int NAME = 3;
  private static final int IPV6 = 4;
  private static final int GRANTED_IN_VERSION_4 = 90;

  /** Returns the proxy's address for a server's URI authority; null if there is no proxy. */
  static InetSocketAddress addressFor(String authority) throws IOException {
    ProxySelector selector = ProxySelector.getDefault();
    try {
      URI server = new URI("socket", authority, null, null, null);
      for (Proxy proxy : selector == null ? List.<Proxy>of() : selector.select(server)) {
        if (proxy.type() == Proxy.Type.SOCKS
            && proxy.address() instanceof InetSocketAddress address) {
          return new InetSocketAddress(address.getHostString(), address.getPort());
        }
      }
      return null;
    } catch (URISyntaxException | IllegalArgumentException e) {
      throw new IOException("this is not a host name", e);
    }
  }

  /** Returns whether the host is a name, and the proxy accepts names. */
  static boolean canResolve(String host) {
    return Integer.getInteger("socksProxyVersion", VERSION) != 4 && !host.matches("[0-9.]+|.*:.*");
  }

  /** Asks the proxy to connect to a server; the proxy resolves an unresolved one. */
  void forward(InetSocketAddress server) throws IOException {
    byte[] host =
        server.isUnresolved()
            ? withLength(server.getHostString())
            : server.getAddress().getAddress();
    byte[] port = ByteBuffer.allocate(Short.BYTES).putShort((short) server.getPort()).array();
    int kind = kindOf(server);

    if (Integer.getInteger("socksProxyVersion", VERSION) == 4) {
      require(kind == IPV4, "of version 4 accepts only IPv4 addresses");
      byte[] user = System.getProperty("user.name").getBytes(StandardCharsets.ISO_8859_1);
      require(
          exchange(8, 4, CONNECT, port, host, user, 0)[1] == GRANTED_IN_VERSION_4,
          "does not reach " + server);
      return;
    }

    logIn();
    // The answer ends with the address and the port that the proxy connects from.
    byte[] answer = exchange(4, VERSION, CONNECT, 0, kind, host, port);
    if (answer[0] != VERSION || answer[1] != 0) {
      throw new NoRouteToHostException("the SOCKS proxy does not reach " + server);
    }

    int addressLength =
        switch (answer[3]) {
          case NAME -> exchange(1)[0] & 0xff;
          case IPV6 -> 16;
          default -> 4;
        };
    exchange(addressLength + port.length);
  }

  private static int kindOf(InetSocketAddress server) {
    if (server.isUnresolved()) {
      return NAME;
    }
    return server.getAddress() instanceof Inet4Address ? IPV4 : IPV6;
  }

  /**
   * Logs in if the proxy requires it, as the JDK does: with the program's {@link Authenticator}, or
   * as its user.
   */
  private void logIn() throws IOException {
    byte[] chosen = exchange(2, VERSION, 2, NO_LOGIN, PASSWORD);
    require(
        chosen[0] == VERSION && (chosen[1] == NO_LOGIN || chosen[1] == PASSWORD),
        "requires another kind of login");

    if (chosen[1] == PASSWORD) {
      PasswordAuthentication login =
          Authenticator.requestPasswordAuthentication(
              address.getHostString(),
              address.getAddress(),
              address.getPort(),
              "SOCKS5",
              "SOCKS authentication",
              null);

      byte[] user =
          withLength(login == null ? System.getProperty("user.name") : login.getUserName());
      byte[] password = withLength(login == null ? "" : new String(login.getPassword()));
      boolean accepted = exchange(2, 1, user, password)[1] == 0;
      require(accepted, "refuses the login: give one with java.net.Authenticator.setDefault");
    }
  }

  private static byte[] withLength(String text) throws IOException {
    require(text.length() < 256, "accepts no name or password of more than 255 characters");
    return ((char) text.length() + text).getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Sends single bytes and byte arrays, and returns {@code length} bytes of the answer. */
  private byte[] exchange(int length, Object... parts) throws IOException {
    ByteArrayOutputStream request = new ByteArrayOutputStream();
    for (Object part : parts) {
      request.writeBytes(
          part instanceof Integer one ? new byte[] {one.byteValue()} : (byte[]) part);
    }
    wire.write(ByteBuffer.wrap(request.toByteArray()), deadline);
    ByteBuffer answer = ByteBuffer.allocate(length);
    while (answer.hasRemaining()) {
      wire.read(answer, deadline);
    }
    return answer.array();
  }

  private static void require(boolean condition, String otherwise) throws IOException {
    if (!condition) {
      throw new IOException("the SOCKS proxy " + otherwise);
    }
  }
}
