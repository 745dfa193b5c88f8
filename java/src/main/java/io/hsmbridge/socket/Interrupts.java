package io.hsmbridge.socket;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/** Postpones interrupts to the end of a wait. */
public final class Interrupts {

  private boolean any;

  /** Clears the thread's flag, and remembers whether it was set. */
  void defer() {
    any |= Thread.interrupted();
  }

  /** Sleeps; an interrupt ends it early. */
  public void sleep(long nanoseconds) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanoseconds);
    } catch (InterruptedException e) {
      any = true;
    }
  }

  /** Waits for a signal, at most for some time; an interrupt ends it early. */
  void await(Condition condition, long nanoseconds) {
    try {
      condition.awaitNanos(nanoseconds);
    } catch (InterruptedException e) {
      any = true;
    }
  }

  /** Sets the thread's flag if there was an interrupt. */
  public void restore() {
    if (any) {
      Thread.currentThread().interrupt();
    }
  }
}
