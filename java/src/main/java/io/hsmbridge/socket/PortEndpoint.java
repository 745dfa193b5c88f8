package io.hsmbridge.socket;

import io.hsmbridge.text.PrivateFile;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;

/**
 * A daemon of this computer, at the loopback port that its private file names. The file also has a
 * secret of the client and one of the daemon; see docs/development/protocol.md.
 */
record PortEndpoint(Path file) implements Endpoint {

  private static final String HOST = "127.0.0.1";
  private static final int SECRET_BYTES = 32;
  private static final int CLIENT_SECRET = Short.BYTES;
  private static final int DAEMON_SECRET = CLIENT_SECRET + SECRET_BYTES;
  private static final int FILE_BYTES = DAEMON_SECRET + SECRET_BYTES;

  /** Throws {@link ConnectException} for all that a new daemon, with a new file, would mend. */
  @Override
  public Wire connect(Duration timeout) throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    DaemonOwner.check(file);

    byte[] content = new byte[FILE_BYTES];
    try {
      readInto(content);
      return connect(content, deadline);
    } finally {
      Arrays.fill(content, (byte) 0);
    }
  }

  private void readInto(byte[] content) throws IOException {
    if (!PrivateFile.isPrivate(file)) {
      throw new ConnectException(
          "other users may read or change the file, so no password is sent there. A new daemon writes a new one");
    }
    try (InputStream stream = Files.newInputStream(file)) {
      if (stream.readNBytes(content, 0, FILE_BYTES) < FILE_BYTES || stream.read() >= 0) {
        throw new ConnectException("the file does not have " + FILE_BYTES + " bytes");
      }
    }
  }

  private static Wire connect(byte[] content, long deadline) throws IOException {
    int port = Short.toUnsignedInt(ByteBuffer.wrap(content).getShort());
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
    try {
      Wire wire = SocketWire.connect(channel, new InetSocketAddress(HOST, port), deadline);
      try {
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        exchangeSecrets(wire, content, deadline);
        return wire;
      } catch (IOException | RuntimeException | Error e) {
        wire.close();
        throw e;
      }
    } catch (IOException e) {
      // Any program may have taken the port since, and answer in any way, or not at all.
      ConnectException failure =
          new ConnectException(
              "the daemon is not at " + HOST + ":" + port + " (" + Quoting.reason(e) + ")");
      failure.initCause(e);
      throw failure;
    }
  }

  private static void exchangeSecrets(Wire wire, byte[] content, long deadline) throws IOException {
    wire.write(ByteBuffer.wrap(content, CLIENT_SECRET, SECRET_BYTES), deadline);

    byte[] expected = Arrays.copyOfRange(content, DAEMON_SECRET, FILE_BYTES);
    ByteBuffer answer = ByteBuffer.allocate(SECRET_BYTES);
    try {
      while (answer.hasRemaining()) {
        wire.read(answer, deadline);
      }
      if (!MessageDigest.isEqual(expected, answer.array())) {
        throw new IOException("the answer is not its secret, so no password is sent there");
      }
    } finally {
      Arrays.fill(expected, (byte) 0);
      Arrays.fill(answer.array(), (byte) 0);
    }
  }

  @Override
  public String toString() {
    return "the port in " + file;
  }
}
