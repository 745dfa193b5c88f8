package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.MessageReader.Result;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;

/** A connection with the daemon, used by one thread at a time: a request, then its answer. */
final class Link {

  /** Bytes of a request, with its length, before login. */
  private static final int MOST_BEFORE_LOGIN = MessageWriter.HEADER + (1 << 14);

  /** The number of a message that answers no request. */
  private static final int NO_REQUEST = 0;

  private final Wire wire;
  private final MessageWriter writer = new MessageWriter();
  private int number;
  private boolean sent;
  private boolean spent;

  /** Null before {@code hello}. */
  private Session session;

  Link(Wire wire) {
    this.wire = wire;
  }

  Session session() {
    return session;
  }

  void joined(Session joined) {
    session = joined;
  }

  /**
   * Sends a request and waits for its answer.
   *
   * @param loggedIn whether somebody is logged in; before, the daemon accepts only short requests
   * @throws HsmException if the daemon refuses, or the arguments cannot be sent; the link remains usable
   * @throws IOException if the connection breaks; {@link #wasSent} tells whether the request may have been carried out
   */
  <T> T exchange(Method method, Result<T> result, boolean loggedIn, long deadline, Object... arguments)
      throws IOException {
    sent = false;
    number = number == Integer.MAX_VALUE ? 1 : number + 1;
    try {
      ByteBuffer request = writer.request(number, method, arguments);
      if (!loggedIn && request.remaining() > MOST_BEFORE_LOGIN) {
        throw tooLong(method);
      }
      return read(answerTo(request, deadline), result);
    } finally {
      // Passwords, keys, and what is encrypted or has been decrypted.
      writer.wipeUsed();
    }
  }

  /** Returns what the daemon would answer if it accepted such a long request. */
  private static HsmException tooLong(Method method) {
    return method == Method.LOGIN
        ? new HsmException(ReturnCodes.PIN_INCORRECT, "No user has a name or a password of such a length.")
        : new HsmException(ReturnCodes.USER_NOT_LOGGED_IN, "Nobody is logged in on this session.");
  }

  private ByteBuffer answerTo(ByteBuffer request, long deadline) throws IOException {
    try {
      send(request, deadline);
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      // A daemon that closes the connection may have said why.
      return lastWords(e, deadline);
    }
    return receive(deadline);
  }

  private void send(ByteBuffer request, long deadline) throws IOException {
    try {
      wire.write(request, deadline);
    } finally {
      // Noted here, because the answer replaces the request in the buffer.
      sent = !request.hasRemaining();
    }
  }

  private ByteBuffer lastWords(IOException failure, long deadline) throws IOException {
    try {
      return receive(deadline);
    } catch (IOException e) {
      failure.addSuppressed(e);
      throw failure;
    }
  }

  /** Reads a frame, usually with one read. */
  private ByteBuffer receive(long deadline) throws IOException {
    ByteBuffer buffer = writer.buffer().clear();
    while (buffer.position() < MessageWriter.HEADER) {
      wire.read(buffer, deadline);
    }
    int length = buffer.getInt(0);
    if (length < 1 || length > MessageWriter.MAX_FRAME) {
      throw new ProtocolException("the daemon's answer is no frame of this protocol");
    }
    int end = MessageWriter.HEADER + length;
    buffer = writer.ensureRoomFor(length);
    while (buffer.position() < end) {
      wire.read(buffer, deadline);
    }
    // More bytes than the answer mean that the daemon closes the connection.
    spent = buffer.position() > end;
    return buffer.limit(end).position(MessageWriter.HEADER);
  }

  private <T> T read(ByteBuffer frame, Result<T> result) throws IOException {
    MessageReader answer = new MessageReader(frame);
    if (answer.array() != 3) {
      throw new ProtocolException("the daemon's answer does not have three elements");
    }
    long answered = answer.number();
    long code = answer.number();
    boolean toNoRequest = answered == NO_REQUEST && code != 0;
    if (answered != number && !toNoRequest) {
      throw new ProtocolException("the daemon's answer has another request's number");
    }
    if (code != 0) {
      String message = answer.text();
      answer.end();
      if (toNoRequest && session != null) {
        throw new IOException("the daemon ended the connection: " + message);
      }
      // Before hello, a refusal of no request means that the daemon accepts none at all.
      throw new HsmException(code, message);
    }
    T value = result.read(answer);
    answer.end();
    return value;
  }

  /** Tells whether the last request may have reached the daemon. */
  boolean wasSent() {
    return sent;
  }

  /** Checks that both the session and the connection can still be used. */
  boolean isUsable() {
    return !spent && !session.hasEnded() && wire.isQuiet();
  }

  void close() {
    wire.close();
  }
}
