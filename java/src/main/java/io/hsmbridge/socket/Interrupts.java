package io.hsmbridge.socket;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/** Postpones interrupts to the end of a wait. */
public final class Interrupts {

  private boolean interrupted;

  /** Clears the thread's flag, and remembers whether it was set. */
  void defer() {
    interrupted |= Thread.interrupted();
  }

  /** Sleeps; an interrupt ends it early. */
  public void sleep(long nanoseconds) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanoseconds);
    } catch (InterruptedException e) {
      interrupted = true;
    }
  }

  /** Waits for a signal, at most for some time; an interrupt ends it early. */
  void await(Condition condition, long nanoseconds) {
    try {
      condition.awaitNanos(nanoseconds);
    } catch (InterruptedException e) {
      interrupted = true;
    }
  }

  /** Sets the thread's flag if it was interrupted. */
  public void restore() {
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
