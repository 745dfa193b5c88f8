package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.run.LocalHsm.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The HSMs that tests have opened in this JVM. JCA's list of providers is global, so only one is
 * <i>current</i>, and the others are suspended. While none is, providers get that of the run.
 */
public final class OpenHsms {

  public static final String CLOSED_BY_A_TEST =
      "A test has closed the HSM of @CloudHsmTest, so it cannot be judged, and no other test can"
          + " use it. Remove the call of close(), or @AutoClose: the extension closes it.";

  private static final String NOT_CLOSED =
      "This JVM has a TemporaryHsm that is not closed: close it after each test, and run tests"
          + " that have one in turn, or in several JVMs.";

  private static final List<LocalHsm> ALL = new CopyOnWriteArrayList<>();
  private static volatile LocalHsm current;

  /** The home of the current HSM unless that is temporary, for all class loaders. */
  private static final AtomicReference<Path> ANNOTATED_HOME =
      JvmWide.value("annotated home", AtomicReference::new);

  /** The answer to the creation of the run's HSM, for all class loaders. */
  private static final AtomicReference<Map<String, String>> OF_RUN =
      JvmWide.value("run's HSM", AtomicReference::new);

  /**
   * Why that creation has failed: null if it never has, and empty once a test has failed for it.
   */
  private static final AtomicReference<String> RUN_ERROR =
      JvmWide.value("run's error", AtomicReference::new);

  private OpenHsms() {}

  /** Returns those that this class loader knows. */
  public static List<LocalHsm> all() {
    return Collections.unmodifiableList(ALL);
  }

  public static Optional<LocalHsm> current() {
    return Optional.ofNullable(current);
  }

  /** Returns the findings that the running test accepts. */
  static Set<String> accepted() {
    return current()
        .or(() -> ALL.stream().filter(hsm -> hsm.kind() == Kind.OF_RUN).findAny())
        .map(LocalHsm::accepted)
        .orElseGet(() -> LoginMode.ofJvm().properties().accepted().keySet());
  }

  /** Returns the home of the HSM that an annotation has given the running test. */
  static Optional<Path> annotatedHome() {
    return Optional.ofNullable(ANNOTATED_HOME.get());
  }

  /** Creates the HSM of a {@code TemporaryHsm}. */
  public static LocalHsm openTemporary(String... options) throws IOException {
    return add(Kind.TEMPORARY, LoginMode.FIXTURE, null, HsmCreation.temporary(options));
  }

  /** Creates the HSM of an annotation. */
  public static LocalHsm openAnnotated(LoginMode mode, Shape shape) throws IOException {
    return add(Kind.ANNOTATED, mode, shape, HsmCreation.annotated(shape, mode.properties()));
  }

  private static LocalHsm add(Kind kind, LoginMode mode, Shape shape, Map<String, String> answer) {
    LocalHsm hsm = new LocalHsm(kind, mode, shape, answer);
    ALL.add(hsm);
    return hsm;
  }

  /**
   * Returns the HSM of {@code hsmbridge.properties}, which must exist. The first call creates it,
   * and it ends with the JVM.
   *
   * @throws IllegalStateException if the file has a mistake, or the HSM cannot be created
   */
  public static LocalHsm ofRun() {
    try {
      TestProperties file = LoginMode.PROGRAM.properties();
      synchronized (OF_RUN) {
        return ALL.stream()
            .filter(hsm -> hsm.kind() == Kind.OF_RUN)
            .findAny()
            .orElseGet(() -> openOfRun(file));
      }
    } catch (IllegalStateException e) {
      RUN_ERROR.set(e.getMessage());
      throw e;
    }
  }

  private static LocalHsm openOfRun(TestProperties file) {
    if (OF_RUN.get() == null) {
      OF_RUN.set(createOfRun(file));
      MachineFiles.set(OF_RUN.get());
    }
    return add(Kind.OF_RUN, LoginMode.PROGRAM, file.shape(), OF_RUN.get());
  }

  private static Map<String, String> createOfRun(TestProperties file) {
    try {
      return HsmCreation.ofRun(file);
    } catch (IOException | IllegalStateException e) {
      throw TestProperties.failure(e.getMessage());
    }
  }

  /**
   * Returns why the run's HSM could not be created since the last call. A program may catch the
   * exception of its provider, and its test must fail all the same.
   */
  static Optional<String> takeRunError() {
    String error = RUN_ERROR.getAndUpdate(last -> last == null ? null : "");
    return Optional.ofNullable(error).filter(text -> !text.isEmpty());
  }

  /**
   * Returns whether a check needs the run's HSM: tests have used some HSM, and it has not failed.
   */
  static boolean isRunHsmWanted() {
    return hasRunHsm() || HsmCommand.isInUse() && RUN_ERROR.get() == null;
  }

  /** Returns the answer that describes the HSM of the run; empty until that exists. */
  static Map<String, String> answerOfRun() {
    return hasRunHsm() ? OF_RUN.get() : Map.of();
  }

  /** Returns whether any class loader has created the HSM of the run. */
  public static boolean hasRunHsm() {
    return OF_RUN.get() != null;
  }

  /**
   * Makes an HSM that of the provider {@code CloudHSM}, and of new providers. Annotations take
   * turns in this way; a temporary HSM needs the JVM for itself.
   *
   * @throws IllegalStateException if it is closed, or cannot take the place of the current one
   */
  public static synchronized void makeCurrent(LocalHsm hsm) {
    if (!hsm.isOpen()) {
      throw new IllegalStateException(CLOSED_BY_A_TEST);
    }
    if (current == hsm) {
      return;
    }
    if (current != null && (current.kind() == Kind.TEMPORARY || hsm.kind() == Kind.TEMPORARY)) {
      throw new IllegalStateException(NOT_CLOSED);
    }

    suspend(current);
    current = hsm;
    hsm.enterJvm();
    ANNOTATED_HOME.set(hsm.kind() == Kind.TEMPORARY ? null : hsm.home());
    AwsProcess.followTest();
  }

  /** Leaves the JVM without the HSM of an annotation. That stays open. */
  public static synchronized void suspendAnnotated() {
    if (current != null && current.kind() != Kind.TEMPORARY) {
      suspend(current);
    }
  }

  private static synchronized void suspend(LocalHsm hsm) {
    if (hsm != null && hsm == current) {
      hsm.leaveJvm();
      ANNOTATED_HOME.set(null);
      current = null;
      AwsProcess.followTest();
    }
  }

  /**
   * Removes an HSM. Closing twice does nothing, and the HSM of the run stays.
   *
   * @param endSessions ends those of its providers
   * @return the findings of a temporary HSM that no check has judged
   * @throws IllegalStateException if the HSM cannot be removed
   */
  public static Optional<Failure> close(LocalHsm hsm, Runnable endSessions) {
    if (!hsm.markClosed()) {
      return Optional.empty();
    }
    ALL.remove(hsm);
    endSessions.run();
    Locator.closeLogIn(hsm.home());
    suspend(hsm);

    try {
      if (hsm.kind() == Kind.TEMPORARY) {
        return removeAndJudge(hsm.control());
      }
      hsm.control().remove();
      return Optional.empty();
    } catch (IOException e) {
      throw new IllegalStateException(
          "The HSM in " + hsm.home() + " cannot be removed: " + e.getMessage(), e);
    }
  }

  private static Optional<Failure> removeAndJudge(HsmControl hsm) throws IOException {
    try {
      AwsProcess.collectObservations();
    } catch (UncheckedIOException e) {
      hsm.remove();
      throw e;
    }
    return hsm.close();
  }
}
