package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.context.JvmWide;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.environment.OrdinaryEnvironment;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import java.io.IOException;
import java.security.Provider;
import java.security.Security;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The environment during a call of the drill {@code RESTART}. The program may take each step of its
 * start once more, as in a new JVM. All else is as in the usual environment.
 */
public final class RestartEnvironment implements Environment {

  /** The steps that the program has taken in this call; null outside of one. */
  private static final AtomicReference<Set<String>> STEPS =
      JvmWide.value("steps since the restart", AtomicReference::new);

  private final Environment usual;
  private final Set<String> steps;

  private RestartEnvironment(Environment usual, Set<String> steps) {
    this.usual = usual;
    this.steps = steps;
  }

  /** Lets the program start again, until {@link #end}. */
  public static void begin() {
    STEPS.set(ConcurrentHashMap.newKeySet());
  }

  /** Returns the JVM to its usual environment. */
  public static void end() {
    STEPS.set(null);
  }

  /** Returns the environment of a restart if one has begun, and else the usual one. */
  public static Environment orElse(Environment usual) {
    Set<String> steps = STEPS.get();
    return steps == null ? usual : new RestartEnvironment(usual, steps);
  }

  @Override
  public boolean mayReplaceEarlier(String step) {
    // The next test may start the program too, so the usual environment must know the step.
    usual.mayReplaceEarlier(step);
    return steps.add(step);
  }

  @Override
  public Runnable prepareRegistration(String name, boolean mayReplace) {
    // Outside of tests, a provider never gives up its name. The old one stays, and goes on working.
    boolean isInTest = !(usual instanceof OrdinaryEnvironment);
    boolean mustMakeRoom = isInTest && mayReplace && Security.getProvider(name) != null;
    return mustMakeRoom ? new Registration(name)::whenAskedForName : () -> {};
  }

  @Override
  public String nameOf(Provider provider, String ownName) {
    return usual.nameOf(provider, ownName);
  }

  @Override
  public String adviceAfter(Problem problem) {
    return usual.adviceAfter(problem);
  }

  @Override
  public String adviceOnMissingKey(HsmException refusal) {
    return usual.adviceOnMissingKey(refusal);
  }

  @Override
  public void beforeNewProvider() {
    usual.beforeNewProvider();
  }

  @Override
  public Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return usual.openSession(cluster, logging);
  }

  @Override
  public Optional<Map<String, String>> loginVariables() {
    return usual.loginVariables();
  }

  @Override
  public boolean judgesEachTest() {
    return usual.judgesEachTest();
  }

  @Override
  public long testNumber() {
    return usual.testNumber();
  }
}
