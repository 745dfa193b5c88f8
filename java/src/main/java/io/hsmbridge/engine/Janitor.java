package io.hsmbridge.engine;

import java.lang.ref.Cleaner;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Cleans up in the engine after objects that became unreachable. */
public final class Janitor {

  private static final Cleaner CLEANER = Cleaner.create();
  private static final ReadWriteLock RUNNING = new ReentrantReadWriteLock();
  private static boolean closed;

  private Janitor() {}

  /** Runs an action once, when its owner becomes unreachable or the caller asks; it must not refer to the owner. */
  public static Cleaner.Cleanable whenUnreachable(Object owner, Runnable action) {
    return CLEANER.register(owner, () -> runUnlessClosed(action));
  }

  private static void runUnlessClosed(Runnable action) {
    RUNNING.readLock().lock();
    try {
      if (!closed) {
        action.run();
      }
    } finally {
      RUNNING.readLock().unlock();
    }
  }

  /** Waits for running actions and starts no more. A host calls this before its engine and the session keys end. */
  public static void close() {
    RUNNING.writeLock().lock();
    closed = true;
    RUNNING.writeLock().unlock();
  }
}
