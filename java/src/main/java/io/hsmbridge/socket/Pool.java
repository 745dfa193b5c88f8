package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The links of a session. A thread gets the one that was used last, so that as few as possible are in use. */
final class Pool {

  /** Opens a link that has joined the session. */
  @FunctionalInterface
  interface Opener {
    Link open(long deadline) throws IOException;
  }

  /** Pause before another link is opened after the daemon had no room for one; the others must do. */
  private static final long CROWDED = TimeUnit.SECONDS.toNanos(1);

  /** Fair, so that nobody waits for ever for a link while others use it again and again. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final Condition change = lock.newCondition();
  private final Deque<Link> idle = new ArrayDeque<>();

  /** The links that are idle or in use. */
  private final Set<Link> all = new HashSet<>();

  private final Opener opener;
  private final int most;

  /** How many links are being opened. */
  private int opening;

  /** A link that broke is closed when another one has joined, because the session ends with its last link. */
  private Link broken;

  private long crowdedUntil = System.nanoTime();
  private volatile boolean closed;

  Pool(Opener opener, int most) {
    this.opener = opener;
    this.most = most;
  }

  /**
   * Takes an idle link, opens one, or waits for one. An interrupt does not end the wait, but sets the thread's flag.
   *
   * @param deadline of {@link System#nanoTime}
   * @throws HsmException with {@code SESSION_COUNT} if none becomes free in time, or with what the daemon refuses
   * @throws IOException if no connection can be made
   */
  Link take(long deadline) throws IOException {
    while (true) {
      Link link = idleOrPlace(deadline);
      if (link == null) {
        link = opened(deadline);
        if (link != null) {
          return link;
        }
      } else if (link.isUsable()) {
        return link;
      } else {
        drop(link);
      }
    }
  }

  /** Returns an idle link; or null, and the caller must open one. */
  private Link idleOrPlace(long deadline) {
    Interrupts interrupts = new Interrupts();
    lock.lock();
    try {
      while (!closed && idle.isEmpty() && !hasPlace()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new HsmException(
              ReturnCodes.SESSION_COUNT,
              "Reached max number of sessions in session pool: " + (all.size() + opening)
                  + ". None became free in time: use fewer threads.");
        }
        // Nothing signals that the daemon may have room again.
        interrupts.await(change, Math.min(left, CROWDED));
      }
      if (closed) {
        throw closedSession();
      }
      Link link = idle.pollLast();
      opening += link == null ? 1 : 0;
      return link;
    } finally {
      lock.unlock();
      interrupts.restore();
    }
  }

  private boolean hasPlace() {
    int open = all.size() + opening;
    return open == 0 || open < most && System.nanoTime() - crowdedUntil >= 0;
  }

  /** Opens a link; returns null if the daemon has no room for it, but there are others. */
  private Link opened(long deadline) throws IOException {
    Link link = null;
    try {
      link = opener.open(deadline);
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.SESSION_COUNT || !isCrowded()) {
        throw e;
      }
    } finally {
      enter(link);
    }
    return link;
  }

  private boolean isCrowded() {
    lock.lock();
    try {
      crowdedUntil = System.nanoTime() + CROWDED;
      return !all.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Changes the pool, and wakes a thread that may find a link or a place now. */
  private void changing(Runnable work) {
    lock.lock();
    try {
      work.run();
      change.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Adds a link that was opened; or null, if it could not be. */
  private void enter(Link link) {
    changing(() -> {
      opening--;
      if (link != null) {
        all.add(link);
        closeBroken();
      }
      if (link != null && closed) {
        link.close();
      }
    });
  }

  private void closeBroken() {
    if (broken != null) {
      broken.close();
      broken = null;
    }
  }

  /** Returns a link that can be used again. */
  void give(Link link) {
    changing(() -> idle.addLast(link));
  }

  private void drop(Link link) {
    link.close();
    changing(() -> all.remove(link));
  }

  /** Takes a broken link out of use; the next operation opens another one. */
  void replace(Link link) {
    changing(() -> {
      closeBroken();
      broken = link;
      all.remove(link);
    });
  }

  /** Closes the idle links, which may be broken without a sign of it. */
  void closeIdle() {
    changing(() -> {
      idle.forEach(Link::close);
      all.removeAll(idle);
      idle.clear();
      change.signalAll();
    });
  }

  boolean isClosed() {
    return closed;
  }

  static HsmException closedSession() {
    return new HsmException(ReturnCodes.SESSION_CLOSED, "The session has been closed. Open another one.");
  }

  /** Closes the pool to all threads, and returns an idle link, if there is one, for the session's last request. */
  Link closing() {
    lock.lock();
    try {
      closed = true;
      change.signalAll();
      return idle.pollLast();
    } finally {
      lock.unlock();
    }
  }

  /** Closes every link, even if it is in use. */
  void close() {
    changing(() -> {
      closeBroken();
      all.forEach(Link::close);
      idle.clear();
    });
  }
}
