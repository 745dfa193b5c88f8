package io.hsmbridge.junit.platform;

import io.hsmbridge.fixture.Preloading;
import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.MachineFiles;
import io.hsmbridge.run.TestLocator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Begins and ends a run. JUnit ignores the exceptions of all listeners but this kind, so a run that
 * no test can fail is failed here.
 */
public final class RunSession implements LauncherSessionListener {

  private static final String QUARKUS = "/io/quarkus/test/junit/QuarkusTest.class";
  private static final String PARENT_FIRST = "quarkus.class-loading.parent-first-artifacts";
  private static final String ARTIFACTS = "io.hsmbridge:hsmbridge,io.hsmbridge:hsmbridge-junit";

  private static final String BYPASSED =
      "A setting, such as -Dhsmbridge.home, names another HSM than that of"
          + " hsmbridge.properties. Tests without @CloudHsmTest use that HSM, and its findings do not fail them.";

  /** The plugin repeats only tests, and ignores all failures of the task once those pass. */
  private static final String HIDDEN_BY_RETRY =
      "If this build succeeds all the same, the plugin test-retry has hidden the failure above. It"
          + " does that in Gradle 8 when any test passes on a retry. Use Gradle 9.3 or newer, or set"
          + " failOnPassedAfterRetry = true.";

  private final List<String> failures = new CopyOnWriteArrayList<>();

  /** Creates the listener. */
  public RunSession() {}

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    String mismatch = OneVersion.mismatch();
    if (mismatch != null) {
      throw Console.failure(mismatch);
    }

    LoginMode mode = LoginMode.ofJvm();
    Launcher launcher = session.getLauncher();
    if (mode == LoginMode.PROGRAM) {
      setUp(launcher);
      launcher.registerTestExecutionListeners(new Autodetection());
    }
    launcher.registerLauncherDiscoveryListeners(new MissingEngines(failures::add));

    shareProviderWithQuarkus();
    launcher.registerTestExecutionListeners(new TestTracker(mode, failures::add));
  }

  private void setUp(Launcher launcher) {
    try {
      ProviderJar.requireOurs();
      Preloading.schedule();
      if (isInMaven()) {
        launcher.registerTestExecutionListeners(new FilesAtFirstTest());
      } else {
        MachineFiles.provideIfWanted();
      }
    } catch (IllegalStateException e) {
      throw Console.failure(e.getMessage());
    }
    if (TestLocator.isBypassed()) {
      Console.warn(BYPASSED);
    }
  }

  /**
   * Surefire opens a session in Maven's own JVM too, mostly just to list the tests for its forks.
   */
  private static boolean isInMaven() {
    return String.valueOf(RunSession.class.getClassLoader()).contains("IsolatedClassLoader");
  }

  /** Provides the machine's files if a session turns out to run tests. */
  private final class FilesAtFirstTest implements TestExecutionListener {
    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
      try {
        MachineFiles.provideIfWanted();
      } catch (IllegalStateException e) {
        failures.add(e.getMessage());
      }
    }
  }

  /**
   * Has Quarkus take the provider from the class path of the tests, which the guard has checked.
   * Its own class path comes from the POM, and has AWS's jar although the build has excluded that.
   * See its guide "Class Loading Reference".
   */
  private static void shareProviderWithQuarkus() {
    String others = System.getProperty(PARENT_FIRST, "");
    if (RunSession.class.getResource(QUARKUS) != null && !others.contains(ARTIFACTS)) {
      System.setProperty(PARENT_FIRST, others.isEmpty() ? ARTIFACTS : others + "," + ARTIFACTS);
    }
  }

  @Override
  public void launcherSessionClosed(LauncherSession session) {
    if (!failures.isEmpty()) {
      String message = String.join("\n\n", failures);
      failures.clear();
      IllegalStateException failure = Console.failure(message);
      if (Console.isGradle()) {
        Console.warn(HIDDEN_BY_RETRY);
      }
      throw failure;
    }
  }
}
