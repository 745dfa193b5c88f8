package io.hsmbridge.socket;

import io.hsmbridge.engine.Janitor;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A Unix domain or TCP socket. It waits in a selector, because an interrupt would close a blocking
 * channel.
 */
final class SocketWire implements Wire {

  private static final Consumer<SelectionKey> IGNORE_KEY = key -> {};

  /** The number of threads that wait for an answer. */
  private static final AtomicInteger WAITING = new AtomicInteger();

  private final SocketChannel channel;
  private final Poller poller;
  private final Selector selector;
  private final SelectionKey key;

  private SocketWire(SocketChannel channel, Selector selector) throws IOException {
    this.channel = channel;
    this.poller = new Poller(channel);
    this.selector = selector;
    channel.configureBlocking(false);
    this.key = channel.register(selector, 0);
    Janitor.closeWhenUnreachable(this, channel);
    Janitor.closeWhenUnreachable(this, selector);
  }

  /** Connects a new channel, which is closed if that fails. */
  static SocketWire connect(SocketChannel channel, SocketAddress address, long deadline)
      throws IOException {
    Selector selector = null;
    try {
      selector = Selector.open();
      SocketWire wire = new SocketWire(channel, selector);
      for (boolean connected = channel.connect(address);
          !connected;
          connected = channel.finishConnect()) {
        wire.await(SelectionKey.OP_CONNECT, deadline);
      }
      return wire;
    } catch (IOException | RuntimeException | Error e) {
      close(channel, selector);
      throw e;
    }
  }

  @Override
  public void write(ByteBuffer bytes, long deadline) throws IOException {
    while (true) {
      try {
        channel.write(bytes);
      } catch (IOException e) {
        throw new SocketException(e.getMessage());
      }
      if (!bytes.hasRemaining()) {
        return;
      }
      await(SelectionKey.OP_WRITE, deadline);
    }
  }

  @Override
  public void read(ByteBuffer buffer, long deadline) throws IOException {
    // Several threads that poll would take the daemon's processor.
    boolean isAlone = WAITING.incrementAndGet() == 1;
    try {
      int count = isAlone ? poller.read(buffer) : 0;
      while (count == 0) {
        await(SelectionKey.OP_READ, deadline);
        count = channel.read(buffer);
      }
      if (count < 0) {
        throw new EOFException("the daemon closed the connection");
      }
    } finally {
      WAITING.decrementAndGet();
    }
  }

  private void await(int operation, long deadline) throws IOException {
    Interrupts interrupts = new Interrupts();

    try {
      key.interestOps(operation);
      long left = deadline - System.nanoTime();
      while (selector.select(IGNORE_KEY, Math.max(1, TimeUnit.NANOSECONDS.toMillis(left))) == 0) {
        left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new SocketTimeoutException("no answer in time");
        }
        interrupts.defer();
      }
    } catch (IllegalStateException e) {
      // Another thread has closed the key and the selector.
      throw new ClosedChannelException();
    } finally {
      interrupts.restore();
    }
  }

  @Override
  public boolean isQuiet() {
    try {
      return channel.read(ByteBuffer.allocate(1)) == 0;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    close(channel, selector);
  }

  private static void close(SocketChannel channel, Selector selector) {
    try (selector) {
      channel.close();
    } catch (IOException e) {
      // Nothing can be done about it, and no answer is lost.
    }
  }
}
