package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.context.JvmWide;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Provider;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** The environment of a program that tests run. It has a subclass for each {@link LoginMode}. */
public abstract sealed class TestEnvironment implements Environment
    permits ProgramLogsIn, FixtureLogsIn {

  /** The name of the mode; null until a provider of any class loader has found tests. */
  private static final AtomicReference<String> FOUND = JvmWide.value("mode", AtomicReference::new);

  private static final String UNDONE_KEY =
      " @CloudHsmTest removes the keys that a test has created. If a static field or a bean keeps"
          + " such a key, write @CloudHsmTest(rollback = false): it then stays until the class ends."
          + " To keep it for all classes, use hsmbridge.properties without the annotation.";

  TestEnvironment() {}

  /**
   * Looks for {@code hsmbridge.properties}, a fixture and a runner. Once it has found one, the JVM
   * stays a test JVM.
   */
  public static void lookForTests() {
    LoginMode mode = LoginMode.ofJvm();
    if (mode == LoginMode.PROGRAM) {
      FOUND.set(mode.name());
    } else if (!OpenHsms.all().isEmpty() || RunningTests.isCallerATest()) {
      FOUND.compareAndSet(null, mode.name());
    }
  }

  /** Returns the environment, if {@link #lookForTests} has found any. */
  public static Optional<Environment> ifFound() {
    String mode = FOUND.get();
    if (mode == null) {
      return Optional.empty();
    }
    return Optional.of(
        mode.equals(LoginMode.PROGRAM.name()) ? new ProgramLogsIn() : new FixtureLogsIn());
  }

  /** Returns whether {@code hsmbridge.properties} or an annotation has an HSM for new providers. */
  abstract boolean hasTestHsm();

  /** Returns whether a registered provider must give up its name for the program's new one. */
  abstract boolean mustMakeRoom(String name, boolean mayReplace);

  /** Returns the advice after one of the errors of a login. */
  abstract String adviceOnLogin(Problem problem);

  static boolean isAnnotated() {
    return OpenHsms.annotatedHome().isPresent();
  }

  @Override
  public void beforeNewProvider() {
    RunningTests.prepare();
  }

  @Override
  public Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    try {
      return hasTestHsm() && !Locator.isHosted()
          ? TestLocator.findTestHsm(cluster, logging)
          : TestLocator.findOtherHsm(cluster, logging);
    } catch (ProviderInitializationException e) {
      throw HsmCommand.causeOfDeath()
          .map(cause -> new ProviderInitializationException(cause, e))
          .orElse(e);
    }
  }

  @Override
  public long testNumber() {
    return RunningTests.checks();
  }

  @Override
  public Runnable prepareRegistration(String name, boolean mayReplace) {
    return mustMakeRoom(name, mayReplace) ? new Registration(name)::whenAskedForName : () -> {};
  }

  @Override
  public String nameOf(Provider provider, String ownName) {
    return Registration.nameOf(provider, ownName);
  }

  @Override
  public String adviceAfter(Problem problem) {
    return problem == Problem.LOST_CONNECTION
        ? HsmCommand.causeOfDeath().map(cause -> " " + cause).orElse("")
        : adviceOnLogin(problem);
  }

  @Override
  public String adviceOnMissingKey(HsmException refusal) {
    Optional<Path> home = OpenHsms.annotatedHome();
    if (home.isEmpty()) {
      return "";
    }

    // Only the process that has held a session key knows how it ended.
    boolean isUndone =
        RefusalTexts.isRolledBack(refusal)
            || RefusalTexts.missingKey(refusal)
                .filter(Checkpoints.removedKeys(home.get())::contains)
                .isPresent();
    return isUndone ? UNDONE_KEY : "";
  }
}
