package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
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

  /** Bytes of a request before login, including its header. */
  private static final int MAX_BEFORE_LOGIN = MessageWriter.HEADER + (1 << 14);

  /** The number of a message that answers no request. */
  private static final int NO_REQUEST = 0;

  private final Wire wire;
  private final MessageWriter writer = new MessageWriter();
  private int number;
  private boolean sent;
  private boolean closing;
  private Session session; // null before hello

  Link(Wire wire) {
    this.wire = wire;
  }

  Session session() {
    return session;
  }

  void setSession(Session session) {
    this.session = session;
  }

  /**
   * Sends a request and waits for its answer.
   *
   * @param loggedIn whether somebody is logged in; before, the daemon accepts only short requests
   * @throws HsmException if the daemon refuses, or the arguments cannot be sent; the link remains
   *     usable
   * @throws IOException if the connection breaks; {@link #wasSent} reports whether the request may
   *     have arrived
   */
  <T> T exchange(
      Method method, Result<T> result, boolean loggedIn, long deadline, Object... arguments)
      throws IOException {
    sent = false;
    number = Engine.threadNumber();
    try {
      ByteBuffer request = writer.request(number, method, arguments);
      if (!loggedIn && request.remaining() > MAX_BEFORE_LOGIN) {
        throw tooLong(method);
      }
      return read(roundTrip(request, deadline), result);
    } finally {
      // The buffer may hold passwords, keys or plaintext.
      writer.wipeUsed();
    }
  }

  /** Returns the refusal that the daemon would send if it read such a long request. */
  private static HsmException tooLong(Method method) {
    return method == Method.LOGIN
        ? new HsmException(
            ReturnCodes.PIN_INCORRECT, "No user has a name or a password of such a length.")
        : new HsmException(ReturnCodes.USER_NOT_LOGGED_IN, "Nobody is logged in on this session.");
  }

  private ByteBuffer roundTrip(ByteBuffer request, long deadline) throws IOException {
    try {
      wire.write(request, deadline);
    } catch (IOException failure) {
      sent = !request.hasRemaining();
      if (failure instanceof SocketTimeoutException) {
        throw failure;
      }

      // A daemon that closes the connection may have sent the reason.
      try {
        return receive(deadline);
      } catch (IOException e) {
        failure.addSuppressed(e);
        throw failure;
      }
    }

    sent = true;
    return receive(deadline);
  }

  /** Reads a frame, usually with one read. */
  private ByteBuffer receive(long deadline) throws IOException {
    ByteBuffer buffer = writer.buffer().clear();
    while (buffer.position() < MessageWriter.HEADER) {
      wire.read(buffer, deadline);
    }

    int length = buffer.getInt(0);
    if (length < 1 || length > MessageWriter.MAX_FRAME) {
      throw new ProtocolException("the daemon's answer is not a frame of this protocol");
    }

    int end = MessageWriter.HEADER + length;
    buffer = writer.ensureRoomFor(length);
    while (buffer.position() < end) {
      wire.read(buffer, deadline);
    }

    // More bytes than the answer mean that the daemon closes the connection.
    closing = buffer.position() > end;
    return buffer.limit(end).position(MessageWriter.HEADER);
  }

  private <T> T read(ByteBuffer frame, Result<T> result) throws IOException {
    MessageReader answer = new MessageReader(frame);
    if (answer.array() != 3) {
      throw new ProtocolException("the daemon's answer does not have three elements");
    }

    long answerNumber = answer.number();
    long code = answer.number();
    boolean toNoRequest = answerNumber == NO_REQUEST && code != 0;
    if (answerNumber != number && !toNoRequest) {
      throw new ProtocolException("the daemon's answer has another request's number");
    }

    if (code != 0) {
      String message = answer.text();
      answer.end();
      if (toNoRequest && session != null) {
        throw new IOException("the daemon ended the connection: " + message);
      }
      // Before hello, a refusal of no request means that the daemon accepts no connection.
      throw new HsmException(code, message);
    }

    T value = result.read(answer);
    answer.end();
    return value;
  }

  /** Returns whether the last request may have reached the daemon. */
  boolean wasSent() {
    return sent;
  }

  /** Checks that both the session and the connection can still be used. */
  boolean isUsable() {
    return !closing && !session.hasEnded() && wire.isQuiet();
  }

  void close() {
    wire.close();
  }
}
