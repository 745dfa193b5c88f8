package io.hsmbridge.socket;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A connection. One thread uses it at a time; any thread may close it, which ends a read or a write of another thread.
 */
public interface Wire extends Closeable {

  /**
   * Sends all that remains in a buffer.
   *
   * @param bytes if the connection breaks, they are gone from the buffer if all of them may have been sent
   * @param deadline in {@link System#nanoTime}
   * @throws java.net.SocketTimeoutException if the deadline passes
   * @throws IOException if the connection breaks
   */
  void write(ByteBuffer bytes, long deadline) throws IOException;

  /**
   * Waits for bytes, and reads those that have arrived, as many as the buffer has room for.
   *
   * @param buffer with room for one byte at least
   * @param deadline in {@link System#nanoTime}
   * @throws java.io.EOFException if the peer has closed the connection
   * @throws java.net.SocketTimeoutException if the deadline passes
   * @throws IOException if the connection breaks
   */
  void read(ByteBuffer buffer, long deadline) throws IOException;

  /** Tells, without waiting, whether the connection is usable: the peer has neither closed it nor sent anything. */
  boolean isQuiet();

  /** Closes the connection; never fails, and does not wait for the peer. */
  @Override
  void close();
}
