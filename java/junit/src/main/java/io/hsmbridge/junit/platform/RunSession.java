package io.hsmbridge.junit.platform;

import io.hsmbridge.context.RunFile;
import io.hsmbridge.fixture.ProviderJar;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Begins and ends a run. JUnit ignores the exceptions of all listeners but this kind, so a run that
 * no test can fail is failed here.
 */
public final class RunSession implements LauncherSessionListener {

  private static final String QUARKUS = "/io/quarkus/test/junit/QuarkusTest.class";
  private static final String PARENT_FIRST = "quarkus.class-loading.parent-first-artifacts";
  private static final String ARTIFACTS = "io.hsmbridge:hsmbridge,io.hsmbridge:hsmbridge-junit";

  private final List<String> failures = new CopyOnWriteArrayList<>();

  /** Creates the listener. */
  public RunSession() {}

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    if (RunFile.find().isPresent()) {
      ProviderJar.requireOurs();
    }
    shareProviderWithQuarkus();

    session
        .getLauncher()
        .registerLauncherDiscoveryListeners(
            new Autodetection(), new MissingEngines(this::failOrWarn));
    session.getLauncher().registerTestExecutionListeners(new TestTracker(failures::add));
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

  /** A project without the file may have had such tests before it got this version. */
  private void failOrWarn(String message) {
    if (RunFile.exists()) {
      failures.add(message);
    } else {
      System.err.println("hsmbridge: WARNING: " + message);
    }
  }

  @Override
  public void launcherSessionClosed(LauncherSession session) {
    if (!failures.isEmpty()) {
      String message = String.join("\n\n", failures);
      failures.clear();
      throw new IllegalStateException(message);
    }
  }
}
