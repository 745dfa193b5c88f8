package io.hsmbridge.context;

import io.hsmbridge.caller.Runners;
import java.util.Deque;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** The tests that run in this JVM now, as {@code hsmbridge-junit} reports them. */
public final class RunningTests {

  /** The identifiers of the running tests, and of the classes and engines around them. */
  private static final Deque<String> RUNNING = JvmWide.value("tests", ConcurrentLinkedDeque::new);

  private static final AtomicLong CHECKS = JvmWide.value("checks", AtomicLong::new);
  private static final AtomicReference<Runnable> PREPARATION =
      JvmWide.value("preparation", AtomicReference::new);

  private static final Queue<String> FAILURES =
      JvmWide.value("failures", ConcurrentLinkedQueue::new);

  private static final Set<Object> INTERLUDES =
      JvmWide.value("interludes", ConcurrentHashMap::newKeySet);

  private RunningTests() {}

  /** Notes the start of a test, or of a container of tests. */
  public static void started(String identifier) {
    RUNNING.addLast(identifier);
  }

  /** Notes its end. */
  public static void finished(String identifier) {
    RUNNING.removeLastOccurrence(identifier);
  }

  /** Returns the identifier that has started last, and has not finished. */
  public static Optional<String> innermost() {
    return Optional.ofNullable(RUNNING.peekLast());
  }

  public static boolean isRunning(String identifier) {
    return RUNNING.contains(identifier);
  }

  /** Returns whether the caller is a test, also of a runner that reports nothing here. */
  public static boolean isCallerATest() {
    return !RUNNING.isEmpty() || Runners.isCalling();
  }

  /** Returns the number of checks so far. What happens between two of them is one test's. */
  public static long checks() {
    return CHECKS.get();
  }

  public static void countCheck() {
    CHECKS.incrementAndGet();
  }

  /** Notes that a framework stops or starts the application of other tests. */
  public static void beginInterlude(Object interlude) {
    INTERLUDES.add(interlude);
  }

  public static void endInterlude(Object interlude) {
    INTERLUDES.remove(interlude);
  }

  /** Returns whether what happens now is the work of such an application, and not of this test. */
  public static boolean isInterlude() {
    return !INTERLUDES.isEmpty();
  }

  /** Has the run fail at its end, for something that is no test's doing. */
  public static void failRun(String message) {
    FAILURES.add(message);
  }

  /** Passes on the messages of {@link #failRun}, and forgets them. */
  public static void takeFailures(Consumer<String> receiver) {
    for (String message = FAILURES.poll(); message != null; message = FAILURES.poll()) {
      receiver.accept(message);
    }
  }

  /**
   * Sets what must happen before the program creates its next provider; null cancels it.
   *
   * @return what was set before, or null
   */
  public static Runnable setPreparation(Runnable preparation) {
    return PREPARATION.getAndSet(preparation);
  }

  /** Returns whether that is set: a class has begun, but does not have its HSM yet. */
  public static boolean isPreparing() {
    return PREPARATION.get() != null;
  }

  /** Runs what {@link #setPreparation} has set, once. */
  public static void prepare() {
    Runnable preparation = PREPARATION.getAndSet(null);
    if (preparation != null) {
      preparation.run();
    }
  }
}
