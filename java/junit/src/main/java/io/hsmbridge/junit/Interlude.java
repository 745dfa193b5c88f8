package io.hsmbridge.junit;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.OpenHsms;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Lets the beans of a cached application use their own HSM while a class with another one, or with
 * none, is running. What they do then is not that class's doing.
 */
final class Interlude {

  private final String application;

  /** Empty if the application has the HSM of the run. */
  private final Optional<LocalHsm> own;

  private final Supplier<Settings> settings;

  /** Puts back what {@link #begin} has displaced; null if it has displaced nothing. */
  private Runnable undo;

  /**
   * Prepares for one application.
   *
   * @param application the first class that has used it
   * @param settings those of the class that has used it last
   */
  Interlude(String application, Optional<LocalHsm> own, Supplier<Settings> settings) {
    this.application = application;
    this.own = own;
    this.settings = settings;
  }

  /**
   * Gives providers the application's HSM, unless they have it or a test needs its own right now.
   */
  void begin() {
    synchronized (Scope.class) {
      Optional<LocalHsm> displaced = OpenHsms.current();
      if (isInForce()
          || !own.map(LocalHsm::isOpen).orElse(true)
          || displaced.filter(Interlude::isNeeded).isPresent()) {
        return;
      }

      // Otherwise a bean's new provider would begin the next class.
      Runnable preparation = RunningTests.setPreparation(null);
      own.ifPresentOrElse(OpenHsms::makeCurrent, OpenHsms::suspendAnnotated);
      undo =
          () -> {
            OpenHsms.suspendAnnotated();
            displaced.filter(LocalHsm::isOpen).ifPresent(OpenHsms::makeCurrent);
            RunningTests.setPreparation(preparation);
          };
    }
  }

  private boolean isInForce() {
    return OpenHsms.current().filter(hsm -> hsm.kind() != LocalHsm.Kind.OF_RUN).equals(own);
  }

  private static boolean isNeeded(LocalHsm current) {
    return current.kind() == LocalHsm.Kind.TEMPORARY || Scope.isInOtherThread();
  }

  /** Ends the interlude, if there is one. Its findings go only into the report. */
  void end() {
    end(FailOn.NEVER);
  }

  /** Ends the interlude, if there is one. No test has caused its findings, so they fail the run. */
  void endAndJudge() {
    Settings last = settings.get();
    end(last.failOn())
        .map(failure -> failure.asError(Findings.formsOf(last.mode()), null).getMessage())
        .ifPresent(
            text ->
                RunningTests.failRun(
                    "The application of "
                        + application
                        + ", when it was paused or resumed: "
                        + text));
  }

  private Optional<Failure> end(FailOn failOn) {
    synchronized (Scope.class) {
      if (undo == null) {
        return Optional.empty();
      }
      if (isInForce()) {
        undo.run();
      }
      undo = null;
    }

    return own.or(() -> OpenHsms.hasRunHsm() ? Optional.of(OpenHsms.ofRun()) : Optional.empty())
        .filter(LocalHsm::isOpen)
        .flatMap(hsm -> hsm.control().check(application, failOn.word()));
  }
}
