package io.hsmbridge.engine;

import java.lang.ref.Cleaner;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Cleans up in the engine after objects that became unreachable. */
public final class Janitor {

  private static final Cleaner CLEANER = Cleaner.create();
  private static final ReadWriteLock AT_WORK = new ReentrantReadWriteLock();
  private static boolean closed;

  private Janitor() {}

  /** Runs an action once, when its owner becomes unreachable or the caller asks; it must not refer to the owner. */
  public static Cleaner.Cleanable whenUnreachable(Object owner, Runnable action) {
    return CLEANER.register(owner, () -> runUnlessClosed(action));
  }

  private static void runUnlessClosed(Runnable action) {
    AT_WORK.readLock().lock();
    try {
      if (!closed) {
        action.run();
      }
    } finally {
      AT_WORK.readLock().unlock();
    }
  }

  /**
   * Stops cleaning: waits for running actions and starts no more.
   *
   * <p>A host calls this before its engine ends. Only session keys are left then, which end with the process.
   */
  public static void close() {
    AT_WORK.writeLock().lock();
    closed = true;
    AT_WORK.writeLock().unlock();
  }
}
