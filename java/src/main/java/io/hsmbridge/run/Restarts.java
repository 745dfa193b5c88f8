package io.hsmbridge.run;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.context.JvmWide;
import io.hsmbridge.context.RunningTests;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notices that a test runs the program's start-up code again. In production, each start has a new
 * JVM, so what an earlier test has left must not get in its way. It cannot be removed after that
 * test: other programs start only once, as in a static initializer.
 */
final class Restarts {

  // Not a record, because other class loaders read these too.
  private static final int TEST = 0;
  private static final int CALLS = 2;

  /** For each step of a start: the test, the number of checks and the calls of its last time. */
  private static final Map<String, List<String>> STEPS =
      JvmWide.value("starts", ConcurrentHashMap::new);

  private Restarts() {}

  /**
   * Notes a step, and returns whether it belongs to a new start: the test or class that took it
   * last has ended, or the very same calls take it for the next test, as a constructor does.
   */
  static boolean isRepeated(String step) {
    Optional<String> test = RunningTests.innermost();
    if (test.isEmpty()) {
      return false;
    }

    List<String> now =
        List.of(test.get(), String.valueOf(RunningTests.checks()), CallSite.current().calls());
    List<String> last = STEPS.putIfAbsent(step, now);
    if (last == null || last.equals(now)) {
      return false;
    }

    boolean isRepeated =
        !RunningTests.isRunning(last.get(TEST)) || last.get(CALLS).equals(now.get(CALLS));
    if (isRepeated) {
      STEPS.put(step, now);
    }
    return isRepeated;
  }
}
