package io.hsmbridge.junit.platform;

import io.hsmbridge.context.LoginMode;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.RunChecks;
import io.hsmbridge.text.Quoting;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Reports the tests of all engines as they run, and judges what no extension has judged. */
final class TestTracker implements TestExecutionListener {

  private static final String PASSED_WHEN_REPEATED =
      " has passed when it was run again, but its first failure was a finding, which still counts.";

  private final LoginMode mode;
  private final Consumer<String> atEnd;
  private final Set<String> failedForFinding = new HashSet<>();
  private long failedChecksAtLastEnd = RunningTests.failedChecks();

  /** Many tests can have one finding, whose remedy is needed once. */
  private final Set<Object> reported = new HashSet<>();

  private volatile long checksAtLastStart;

  /** {@code atEnd} gets the messages with which the run must fail. */
  TestTracker(LoginMode mode, Consumer<String> atEnd) {
    this.mode = mode;
    this.atEnd = atEnd;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    RunningTests.started(test.getUniqueId());
    checksAtLastStart = RunningTests.checks();
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String name = nameOf(test);
    // A failed assertion is not how a refusal ends a test.
    Throwable thrown = result.getThrowable().filter(Exception.class::isInstance).orElse(null);
    try {
      watchRepetition(test, result);

      // The check of the test's container gets what an extension's check has left.
      boolean isJudged = test.isTest() && RunningTests.checks() != checksAtLastStart;
      if (!isJudged) {
        RunChecks.checkByFile(mode, name).ifPresent(failure -> report(name, failure, thrown));
      }
    } catch (RuntimeException e) {
      reportOnce(e.toString(), name + " cannot be judged: " + e.getMessage());
    } finally {
      RunningTests.finished(test.getUniqueId());
      failedChecksAtLastEnd = RunningTests.failedChecks();
    }
  }

  /**
   * A build may run a failed test again, and that passes if the finding came from start-up code.
   */
  private void watchRepetition(TestIdentifier test, TestExecutionResult result) {
    boolean hasFinding = RunningTests.failedChecks() != failedChecksAtLastEnd;
    if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
      if (failedForFinding.remove(test.getUniqueId())) {
        atEnd.accept(nameOf(test) + PASSED_WHEN_REPEATED);
      }
    } else if (hasFinding && mode == LoginMode.PROGRAM) {
      failedForFinding.add(test.getUniqueId());
    }
  }

  private void report(String test, Failure failure, Throwable thrown) {
    Object kind = failure.names().isEmpty() ? failure.text() : failure.names();
    reportOnce(
        kind, test + ": " + failure.asError(List.of(Failure.Form.FILE), thrown).getMessage());
  }

  private void reportOnce(Object kind, String message) {
    if (reported.add(kind)) {
      atEnd.accept(message);
    }
  }

  private static String nameOf(TestIdentifier test) {
    return Quoting.printable(rawNameOf(test));
  }

  private static String rawNameOf(TestIdentifier test) {
    Object source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) {
      return method.getClassName() + "." + method.getMethodName();
    }
    return source instanceof ClassSource type ? type.getClassName() : test.getDisplayName();
  }
}
