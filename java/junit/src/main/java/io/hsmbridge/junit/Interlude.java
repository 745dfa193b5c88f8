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

  /** Takes the application's declarations off the run's HSM again; null if they are not on it. */
  private Runnable undeclare;

  /**
   * Prepares for one application.
   *
   * @param application the first class that has used it
   * @param settings those of a class that has used it
   */
  Interlude(String application, Optional<LocalHsm> own, Supplier<Settings> settings) {
    this.application = application;
    this.own = own;
    this.settings = settings;
  }

  /**
   * Gives providers the application's HSM, unless the running class has it or a test needs its own.
   */
  void begin() {
    synchronized (Scope.class) {
      RunningTests.beginInterlude(this);
      declareOnRunHsm();

      Optional<LocalHsm> displaced = OpenHsms.current();
      boolean isOfRunningClass = isInForce() && !RunningTests.isPreparing();
      boolean isGone = own.filter(hsm -> !hsm.isOpen()).isPresent();
      if (isOfRunningClass || isGone || displaced.filter(Interlude::isNeeded).isPresent()) {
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

  /** An HSM of its own keeps the declarations of its last class, but that of the run does not. */
  private void declareOnRunHsm() {
    if (own.isEmpty() && undeclare == null && OpenHsms.hasRunHsm()) {
      undeclare =
          OpenHsms.ofRun().declareAlso(settings.get().accepted(), settings.get().expected());
    }
  }

  private boolean isInForce() {
    return OpenHsms.current().filter(hsm -> hsm.kind() != LocalHsm.Kind.OF_RUN).equals(own);
  }

  private static boolean isNeeded(LocalHsm current) {
    return current.kind() == LocalHsm.Kind.TEMPORARY || Scope.isInOtherThread();
  }

  /** Ends the interlude, if there is one. No test has caused its findings, so they fail the run. */
  void end() {
    synchronized (Scope.class) {
      RunningTests.endInterlude(this);
      if (undeclare != null) {
        undeclare.run();
        undeclare = null;
      }
      if (undo == null) {
        return;
      }
      if (isInForce()) {
        undo.run();
      }
      undo = null;
    }

    own.or(() -> OpenHsms.hasRunHsm() ? Optional.of(OpenHsms.ofRun()) : Optional.empty())
        .filter(LocalHsm::isOpen)
        .flatMap(hsm -> hsm.control().check(application, settings.get().failOn().word()))
        .ifPresent(this::failRun);
  }

  private void failRun(Failure failure) {
    String text = failure.asError(Failure.Form.allOf(settings.get().mode()), null).getMessage();
    RunningTests.failRun("The beans of " + application + ", between two classes: " + text);
  }
}
