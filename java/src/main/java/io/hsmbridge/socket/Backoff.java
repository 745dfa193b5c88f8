package io.hsmbridge.socket;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Limits the tries of one operation; the pause between them doubles each time, with jitter. */
final class Backoff {

  private static final int MOST_TRIES = 6;

  /** As with AWS's client, which repeats a throttled operation up to three times. */
  private static final int MOST_TRIES_IF_BUSY = 4;

  private static final long FIRST = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long LONGEST = TimeUnit.SECONDS.toNanos(1);

  private final long deadline;
  private final int mostTries;
  private int tries = 1;

  /** Begins after the first try, which failed because the HSM was busy, or for another reason. */
  Backoff(long deadline, boolean busy) {
    this.deadline = deadline;
    this.mostTries = busy ? MOST_TRIES_IF_BUSY : MOST_TRIES;
  }

  /**
   * Waits until the next try; returns false at once if there is none. An interrupt does not end the wait, but sets the
   * thread's flag.
   */
  boolean waitsForNext() {
    if (tries == mostTries) {
      return false;
    }
    long longest = Math.min(FIRST << tries - 1, LONGEST);
    long end = System.nanoTime() + longest / 2 + ThreadLocalRandom.current().nextLong(longest / 2);
    if (end - deadline >= 0) {
      return false;
    }
    tries++;
    Interrupts interrupts = new Interrupts();
    for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
      interrupts.sleep(left);
    }
    interrupts.restore();
    return true;
  }
}
