package io.hsmbridge.socket;

import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** A daemon of this computer, at the path of its Unix domain socket. */
public record UnixEndpoint(Path socket) implements Endpoint {

  private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(20);

  /** Returns the reason why this path cannot be used, or null. */
  public String refusal() {
    if (SystemText.isWindows()) {
      return "its daemon does not run on Windows";
    }

    // The JDK accepts two bytes less than sun_path has, in the encoding of file names.
    int maxLength = SystemText.isMac() ? 102 : 106;
    int length =
        socket
            .toString()
            .getBytes(Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8")))
            .length;

    return length <= maxLength
        ? null
        : "its path has "
            + length
            + " bytes, and the JDK takes at most "
            + maxLength
            + " for a socket";
  }

  @Override
  public Wire connect(Duration timeout) throws IOException {
    if (refusal() != null) {
      throw new IOException(refusal());
    }
    DaemonOwner.check(socket);

    long deadline = System.nanoTime() + timeout.toNanos();
    Interrupts interrupts = new Interrupts();
    try {
      while (true) {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
          return connectAndCheckOwner(channel, deadline);
        } catch (ConnectException e) {
          throw e;
        } catch (SocketException e) {
          // The daemon's backlog may be full; a non-blocking connect then fails at once.
          if (!Files.isWritable(socket) || System.nanoTime() > deadline) {
            throw new ConnectException(e.getMessage());
          }
          interrupts.sleep(PAUSE);
        }
      }
    } finally {
      interrupts.restore();
    }
  }

  private Wire connectAndCheckOwner(SocketChannel channel, long deadline) throws IOException {
    Wire wire = SocketWire.connect(channel, UnixDomainSocketAddress.of(socket), deadline);
    try {
      DaemonOwner.check(channel);
      return wire;
    } catch (IOException e) {
      wire.close();
      throw e;
    }
  }

  @Override
  public String toString() {
    return "the socket " + socket;
  }
}
