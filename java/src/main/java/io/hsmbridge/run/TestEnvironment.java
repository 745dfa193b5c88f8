package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.context.JvmWide;
import io.hsmbridge.context.LoginMode;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.context.TestProperties;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import java.io.IOException;
import java.security.Provider;
import java.security.Security;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** The environment of a program that tests run. */
public final class TestEnvironment implements Environment {

  /** The name of the mode; null until a provider of any class loader has found tests. */
  private static final AtomicReference<String> FOUND = JvmWide.value("mode", AtomicReference::new);

  private final LoginMode mode;

  private TestEnvironment(LoginMode mode) {
    this.mode = mode;
  }

  /** Looks for the file, a fixture and a runner. A JVM that has had tests stays one of tests. */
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
    return Optional.ofNullable(FOUND.get())
        .map(name -> new TestEnvironment(LoginMode.valueOf(name)));
  }

  @Override
  public void beforeNewProvider() {
    RunningTests.prepare();
  }

  @Override
  public Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    boolean hasTestHsm = mode == LoginMode.PROGRAM || OpenHsms.annotatedHome().isPresent();
    try {
      return hasTestHsm && !Locator.isHosted()
          ? TestLocator.findTestHsm(cluster, logging)
          : TestLocator.findOtherHsm(cluster, logging);
    } catch (ProviderInitializationException e) {
      throw HsmCommand.causeOfDeath()
          .map(cause -> new ProviderInitializationException(cause, e))
          .orElse(e);
    }
  }

  /** The variables are those of production, and not those of the developer's terminal. */
  @Override
  public Optional<Map<String, String>> loginVariables() {
    if (mode == LoginMode.FIXTURE || TestLocator.isBypassed()) {
      return Optional.empty();
    }

    TestProperties file = mode.properties();
    return Optional.of(
        file.environmentLogin()
            .map(user -> Map.of("HSM_USER", user, "HSM_PASSWORD", file.users().get(user)))
            .orElse(Map.of()));
  }

  @Override
  public boolean judgesEachTest() {
    return OpenHsms.annotatedHome().isPresent()
        || mode == LoginMode.PROGRAM && RunningTests.innermost().isPresent();
  }

  @Override
  public long testNumber() {
    return RunningTests.checks();
  }

  @Override
  public boolean isRestart(String step) {
    return mode == LoginMode.PROGRAM && Restarts.isRepeated(step);
  }

  @Override
  public Runnable prepareRegistration(String name, boolean isRestart) {
    boolean replaces = isRestart ? Security.getProvider(name) != null : isOfAnnotation(name);
    return replaces ? new Registration(name)::whenAskedForName : () -> {};
  }

  /** Returns whether an annotation has registered the provider that has a name. */
  private boolean isOfAnnotation(String name) {
    return mode == LoginMode.FIXTURE
        && OpenHsms.current()
            .filter(hsm -> hsm.kind() == LocalHsm.Kind.ANNOTATED)
            .filter(hsm -> hsm.isOwnProvider(Security.getProvider(name)))
            .isPresent();
  }

  @Override
  public String nameOf(Provider provider, String ownName) {
    return Registration.nameOf(provider, ownName);
  }

  @Override
  public String adviceAfter(Problem problem) {
    return TestAdvice.after(problem, mode);
  }
}
