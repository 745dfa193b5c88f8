package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.context.RunningTests;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The tests that have failed for a finding in this JVM. Such a test must fail again when a build
 * repeats it: start-up code does not run again, so its pass would show nothing.
 */
public final class FailedTests {

  private static final String EARLIER =
      "%s\n\nThis test has failed for that reason before, in the same JVM. A repetition cannot show"
          + " that it is gone, because start-up code runs only once.";

  /** The errors that hsmbridge has made for findings. */
  private static final Set<Throwable> ERRORS =
      JvmWide.value(
          "errors",
          () -> Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>())));

  /** The class and the message of each test, by its unique identifier in JUnit. */
  private static final Map<String, Map.Entry<WeakReference<Class<?>>, String>> TESTS =
      JvmWide.value("failed tests", ConcurrentHashMap::new);

  private FailedTests() {}

  /** Returns a new error that {@link #findingIn} recognizes. */
  static AssertionError newError(String message, Throwable cause) {
    AssertionError error = new AssertionError(message, cause);
    ERRORS.add(error);
    return error;
  }

  /**
   * Returns the error of a finding: an exception itself, or one that it wraps or has suppressed.
   */
  public static Optional<Throwable> findingIn(Throwable thrown) {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Queue<Throwable> left = new ArrayDeque<>(List.of(thrown));
    for (Throwable each = left.poll(); each != null; each = left.poll()) {
      if (ERRORS.contains(each)) {
        return Optional.of(each);
      }
      if (seen.add(each)) {
        Optional.ofNullable(each.getCause()).ifPresent(left::add);
        left.addAll(List.of(each.getSuppressed()));
      }
    }
    return Optional.empty();
  }

  /** Notes a test's first finding. {@code type} is its class, or null if it has none. */
  public static void add(String test, Class<?> type, Throwable finding) {
    TESTS.putIfAbsent(test, Map.entry(new WeakReference<>(type), finding.getMessage()));
  }

  /** Forgets a test whose class was loaded anew, as continuous testing does after each change. */
  public static void forgetIfReloaded(String test, Supplier<Class<?>> type) {
    TESTS.computeIfPresent(
        test, (same, failed) -> failed.getKey().get() == type.get() ? failed : null);
  }

  /** Returns the error for a test that has had a finding. */
  public static Optional<AssertionError> errorOf(String test) {
    return Optional.ofNullable(TESTS.get(test))
        .map(failed -> newError(EARLIER.formatted(failed.getValue()), null));
  }

  /** The same for the test that is running. */
  public static Optional<AssertionError> errorOfRunning() {
    return RunningTests.innermost().flatMap(FailedTests::errorOf);
  }
}
