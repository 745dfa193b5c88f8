package io.hsmbridge.socket;

import io.hsmbridge.software.SoftwareOnlyThreads;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * TLS 1.3 over another connection. It marks its threads, so that TLS does not use this provider's
 * algorithms.
 */
final class TlsWire implements Wire {

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final Wire plain;
  private final SSLEngine engine;
  private final ByteBuffer received; // not decrypted yet
  private final ByteBuffer decrypted; // not read yet
  private final ByteBuffer sent;

  /** Wraps an unused connection; call {@link #handshake} next. */
  TlsWire(Wire plain, SSLEngine engine) {
    this.plain = plain;
    this.engine = engine;
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    received = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()).limit(0);
    sent = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
  }

  /** Does the handshake; throws SSLException if either side does not trust the other. */
  void handshake(long deadline) throws IOException {
    SoftwareOnlyThreads.runMarked(
        () -> {
          engine.beginHandshake();
          try {
            continueHandshake(deadline);
          } catch (SSLException e) {
            sendAlert(e, deadline);
            throw e;
          }
          return null;
        });
  }

  /** Sends the reason for a failure to the server, unless it came from there. */
  private void sendAlert(SSLException failure, long deadline) {
    try {
      encrypt(NOTHING, deadline);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  private void continueHandshake(long deadline) throws IOException {
    HandshakeStatus next = engine.getHandshakeStatus();
    while (next != HandshakeStatus.NOT_HANDSHAKING) {
      if (next == HandshakeStatus.NEED_TASK) {
        engine.getDelegatedTask().run();
      } else if (next == HandshakeStatus.NEED_WRAP) {
        encrypt(NOTHING, deadline);
      } else {
        decrypt(deadline);
      }
      next = engine.getHandshakeStatus();
    }
  }

  @Override
  public void write(ByteBuffer bytes, long deadline) throws IOException {
    SoftwareOnlyThreads.runMarked(
        () -> {
          while (bytes.hasRemaining()) {
            encrypt(bytes, deadline);
          }
          return null;
        });
  }

  /** Sends a record. */
  private void encrypt(ByteBuffer bytes, long deadline) throws IOException {
    SSLEngineResult result = engine.wrap(bytes, sent.clear());
    // After a failure this is the reason, and the engine is closed.
    plain.write(sent.flip(), deadline);
    requireOpen(result);
  }

  @Override
  public void read(ByteBuffer buffer, long deadline) throws IOException {
    if (!decrypted.hasRemaining()) {
      SoftwareOnlyThreads.runMarked(
          () -> {
            while (!decrypted.hasRemaining()) {
              decrypt(deadline);
              continueHandshake(deadline);
            }
            return null;
          });
    }

    int end = decrypted.limit();
    decrypted.limit(Math.min(end, decrypted.position() + buffer.remaining()));
    buffer.put(decrypted);
    decrypted.limit(end);

    if (!decrypted.hasRemaining()) {
      Arrays.fill(decrypted.array(), 0, end, (byte) 0);
    }
  }

  /** Decrypts the next record, or receives more of it. */
  private void decrypt(long deadline) throws IOException {
    SSLEngineResult result = engine.unwrap(received.flip(), decrypted.clear());
    // The engine decrypts in place, so wipe the plaintext.
    Arrays.fill(received.array(), 0, received.position(), (byte) 0);
    received.compact();
    decrypted.flip();
    requireOpen(result);
    if (result.getStatus() == Status.BUFFER_UNDERFLOW) {
      plain.read(received, deadline);
    }
  }

  private static void requireOpen(SSLEngineResult result) throws EOFException {
    if (result.getStatus() == Status.CLOSED) {
      throw new EOFException("the daemon closed the connection");
    }
  }

  /** Anything that arrives without a request means that the connection ends. */
  @Override
  public boolean isQuiet() {
    return !decrypted.hasRemaining() && received.position() == 0 && plain.isQuiet();
  }

  /** Closes it without TLS's closing message, which the daemon does not need. */
  @Override
  public void close() {
    plain.close();
  }
}
