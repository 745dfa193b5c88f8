package io.hsmbridge.locate;

import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.TlsEndpoint;
import io.hsmbridge.socket.Wire;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import javax.net.ssl.SSLContext;

/**
 * A server behind TLS. An HSM whose loopback address this machine lacks, as a Mac does, is reached
 * at a port of 127.0.0.1: see the rules {@code stand_in.*}.
 */
record ServerEndpoint(Server server, SSLContext context) implements Endpoint {

  private static final String LOOPBACK = "127.0.0.1";
  private static final int FIRST_PORT = Integer.parseInt(Rules.get("stand_in.first_port"));
  private static final int PORTS = Integer.parseInt(Rules.get("stand_in.ports"));

  @Override
  public Wire connect(Duration timeout) throws IOException {
    Server reached = needsStandIn() ? new Server(LOOPBACK, standInPort()) : server;
    return new TlsEndpoint(reached.host(), reached.port(), context).connect(timeout);
  }

  private boolean needsStandIn() throws IOException {
    boolean isOfHsm =
        server.port() == Server.DEFAULT_PORT && server.host().matches(Rules.get("stand_in.host"));
    // Java has one exception for an address that is missing, and for a sandbox that forbids all.
    return isOfHsm && !canBind(server.host()) && canBind(LOOPBACK);
  }

  private int standInPort() {
    int number = 0;
    for (String part : server.host().split("\\.")) {
      number = number << Byte.SIZE | Integer.parseInt(part);
    }
    return FIRST_PORT + number % PORTS;
  }

  private static boolean canBind(String host) throws IOException {
    try (SocketChannel trial = SocketChannel.open(StandardProtocolFamily.INET)) {
      trial.bind(new InetSocketAddress(host, 0));
      return true;
    } catch (BindException e) {
      return false;
    }
  }

  @Override
  public String toString() {
    return "the server " + server;
  }
}
