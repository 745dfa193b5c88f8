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

/**
 * The links of a session. A thread gets the one that was used last, so that as few as possible are
 * in use.
 */
final class LinkPool {

  /** Opens a link that has joined the session. */
  @FunctionalInterface
  interface Opener {
    Link open(long deadline) throws IOException;
  }

  /** After the daemon had no room for another link, use only the existing ones for this long. */
  private static final long FULL_PAUSE = TimeUnit.SECONDS.toNanos(1);

  /** Fair, so that no thread starves while others reuse a link. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final Condition change = lock.newCondition();
  private final Deque<Link> idle = new ArrayDeque<>();
  private final Set<Link> all = new HashSet<>(); // idle or in use
  private final Opener opener;
  private final int maxLinks;
  private int opening; // links that are being opened

  /**
   * A broken link is closed only after another one has joined, because the session ends with its
   * last link.
   */
  private Link broken;

  private long fullUntil = System.nanoTime();
  private volatile boolean closed;

  LinkPool(Opener opener, int maxLinks) {
    this.opener = opener;
    this.maxLinks = maxLinks;
  }

  /**
   * Takes an idle link, opens one, or waits for one. An interrupt does not end the wait, but sets
   * the thread's flag.
   *
   * @param deadline of {@link System#nanoTime}
   * @throws HsmException with {@code SESSION_COUNT} if none becomes free in time, or with what the
   *     daemon refuses
   * @throws IOException if no connection can be made
   */
  Link take(long deadline) throws IOException {
    while (true) {
      Link link = takeIdleOrReserve(deadline);
      if (link == null) {
        link = open(deadline);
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

  /**
   * Takes a link that is open already, and waits for one only while other threads use them.
   *
   * @throws HsmException with {@code DEVICE_REMOVED} if there is none
   */
  Link takeOpen(long deadline) {
    Link link = awaitIdle(deadline);
    while (link != null && !link.isUsable()) {
      drop(link);
      link = awaitIdle(deadline);
    }
    if (link == null) {
      throw new HsmException(ReturnCodes.DEVICE_REMOVED, "No open connection is free.");
    }
    return link;
  }

  private Link awaitIdle(long deadline) {
    Interrupts interrupts = new Interrupts();
    lock.lock();
    try {
      while (!closed && idle.isEmpty() && !all.isEmpty() && deadline - System.nanoTime() > 0) {
        interrupts.await(change, deadline - System.nanoTime());
      }
      change.signal(); // the last signal may have been for a thread that can open a link
      return closed ? null : idle.pollLast();
    } finally {
      lock.unlock();
      interrupts.restore();
    }
  }

  /** Returns an idle link, or null if the caller must open one. */
  private Link takeIdleOrReserve(long deadline) {
    Interrupts interrupts = new Interrupts();
    lock.lock();
    try {
      while (!closed && idle.isEmpty() && !mayOpen()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new HsmException(
              ReturnCodes.SESSION_COUNT,
              "Reached max number of sessions in session pool: "
                  + (all.size() + opening)
                  + ". None became free in time: use fewer threads.");
        }
        // Nothing signals that the daemon may have room again.
        interrupts.await(change, Math.min(left, FULL_PAUSE));
      }

      if (closed) {
        throw closedError();
      }

      Link link = idle.pollLast();
      if (link == null) {
        opening++;
      }
      return link;
    } finally {
      lock.unlock();
      interrupts.restore();
    }
  }

  private boolean mayOpen() {
    int open = all.size() + opening;
    return open == 0 || open < maxLinks && System.nanoTime() - fullUntil >= 0;
  }

  /** Opens a link; returns null if the daemon has no room for it, but other links exist. */
  private Link open(long deadline) throws IOException {
    Link link = null;
    try {
      link = opener.open(deadline);
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.SESSION_COUNT || !pauseOpening()) {
        throw e;
      }
    } finally {
      finishOpening(link);
    }
    return link;
  }

  /** Opens no more links for a while; returns whether there are any. */
  private boolean pauseOpening() {
    lock.lock();
    try {
      fullUntil = System.nanoTime() + FULL_PAUSE;
      return !all.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Changes the pool, and wakes a thread that may now find a link or open one. */
  private void update(Runnable work) {
    lock.lock();
    try {
      work.run();
      change.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Adds a link that was opened; null if opening failed. */
  private void finishOpening(Link link) {
    update(
        () -> {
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

  /** Puts a usable link back. */
  void release(Link link) {
    update(() -> idle.addLast(link));
  }

  private void drop(Link link) {
    link.close();
    update(() -> all.remove(link));
  }

  /** Takes a broken link out of use; the next operation opens another one. */
  void replace(Link link) {
    update(
        () -> {
          closeBroken();
          broken = link;
          all.remove(link);
        });
  }

  /** Closes the idle links, which may be broken without showing it. */
  void closeIdle() {
    update(
        () -> {
          idle.forEach(Link::close);
          all.removeAll(idle);
          idle.clear();
          change.signalAll();
        });
  }

  boolean isClosed() {
    return closed;
  }

  static HsmException closedError() {
    return new HsmException(
        ReturnCodes.SESSION_CLOSED, "The session has been closed. Open another one.");
  }

  /**
   * Closes the pool to all threads, and returns an idle link, if there is one, for the session's
   * last request.
   */
  Link beginClose() {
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
    update(
        () -> {
          closeBroken();
          all.forEach(Link::close);
          idle.clear();
        });
  }
}
