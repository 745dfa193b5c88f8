package io.hsmbridge.socket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Asks a channel for an answer again and again, because waking a thread takes as long as a P-256
 * signature. One thread uses it at a time.
 *
 * <p>Polling does harm if the answer is slow, or another thread needs the processor. So each
 * failure doubles the number of reads that sleep at once, and each success halves it.
 */
final class Poller {

  private static final boolean HAS_SPARE_PROCESSOR = Runtime.getRuntime().availableProcessors() > 1;

  /** The daemon calls a request slow after this time. */
  private static final long POLL_NANOS = 300_000;

  /** If yielding takes this long, another thread has used the processor. */
  private static final long SHARED_NANOS = 15_000;

  private static final int MAX_PAUSE = 127;

  private final SocketChannel channel;
  private int pause;
  private int sleeps;

  Poller(SocketChannel channel) {
    this.channel = channel;
  }

  /** Reads as the channel does; returns 0 if the caller should sleep until there are bytes. */
  int read(ByteBuffer buffer) throws IOException {
    if (!HAS_SPARE_PROCESSOR) {
      return 0;
    }
    if (sleeps > 0) {
      sleeps--;
      return 0;
    }

    int count = poll(buffer);
    if (count == 0) {
      sleeps = pause;
      pause = Math.min(2 * pause + 1, MAX_PAUSE);
    } else {
      pause /= 2;
    }
    return count;
  }

  private int poll(ByteBuffer buffer) throws IOException {
    long start = System.nanoTime();
    while (true) {
      int count = channel.read(buffer);
      long now = System.nanoTime();
      if (count != 0 || now - start > POLL_NANOS) {
        return count;
      }

      Thread.yield();
      if (System.nanoTime() - now > SHARED_NANOS) {
        return 0;
      }
    }
  }
}
