package io.hsmbridge.connection;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.Place;
import io.hsmbridge.finding.Work;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Notices that a program creates a second provider without a configuration; AWS's client connects
 * only once. Each test may create one, as a new program would, unless it also uses an earlier one.
 */
public final class DefaultProviders {

  /** In place of a test's number. */
  static final long NEVER = -1;

  /** A test's only new provider, and the place of its constructor's call. */
  private record Creation(long test, Place place) {}

  /** The number of the test in which the program last created one. */
  private static final AtomicLong CREATED = new AtomicLong(NEVER);

  /** The latest one that is no finding so far; null if there is none. */
  private static final AtomicReference<Creation> UNREPORTED = new AtomicReference<>();

  /** The number of the test that has last used a provider from before it. */
  private static volatile long usedEarlier = NEVER;

  private DefaultProviders() {}

  /** Forgets the program's provider, because hsmbridge has created its own for a new HSM. */
  static void countAnew() {
    CREATED.set(NEVER);
    UNREPORTED.set(null);
    usedEarlier = NEVER;
  }

  /** Notes a new provider of the program. */
  public static void created(Connection connection, boolean mayReplace) {
    long now = Environments.current().testNumber();
    connection.createdInTest = now;
    if (!Environments.numbersTests() && !CallSite.current().isOutsideTests()) {
      return;
    }

    if (CREATED.getAndSet(now) == now && !mayReplace) {
      record(connection, Observer.place());
    } else if (!Environments.isRestart()) {
      UNREPORTED.set(new Creation(now, Observer.place()));
      recordIfEarlierIsUsed(connection, now);
    }
  }

  /** Notes that the program finds, makes or uses a key through a provider. This is quick. */
  public static void used(Connection connection) {
    if (connection.createdInTest == NEVER) {
      return;
    }

    long now = Environments.usual().testNumber();
    if (connection.createdInTest != now && usedEarlier != now && !Environments.isInterlude()) {
      usedEarlier = now;
      recordIfEarlierIsUsed(connection, now);
    }
  }

  private static void recordIfEarlierIsUsed(Connection connection, long now) {
    Creation creation = usedEarlier == now ? UNREPORTED.getAndSet(null) : null;
    if (creation != null && creation.test() == now) {
      record(connection, creation.place());
    }
  }

  private static void record(Connection connection, Place place) {
    connection
        .observer()
        .found("second-provider", "", place, Work.NONE, ExceptionMapping::unchecked);
  }
}
