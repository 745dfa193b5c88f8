package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.environment.Environment;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Identification;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import io.hsmbridge.locate.Server;
import io.hsmbridge.locate.Variables;
import java.io.IOException;
import java.security.Provider;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;

/** The environment during one test of pytest, whose process hosts this JVM and the test's HSM. */
public final class PytestEnvironment implements Environment {

  private static final String LACKS_FILE =
      " To give a test the user of your program, write `user.NAME = PASSWORD` into a file, and name"
          + " it with --cloudhsm-properties.";

  private static final String ENDED_KEY =
      " Under pytest, a key ends with the test that has created it. If a static field keeps one,"
          + " declare it with `key.LABEL` in the file of --cloudhsm-properties.";

  private static final Set<String> LOOPBACK = Set.of("127.0.0.1", "localhost");
  private static final AtomicLong TESTS = new AtomicLong();
  private static volatile Environment active;

  private final long number = TESTS.incrementAndGet();
  private final Set<String> steps = ConcurrentHashMap.newKeySet();
  private final boolean hasFile;
  private final boolean hasFixtureProvider;
  private final Map<String, String> variables;
  private final LongPredicate isOfEarlierTest;

  /**
   * Describes a test.
   *
   * @param hasFile whether it has {@code hsmbridge.properties}
   * @param hasFixtureProvider whether it has {@code cloudhsm_provider}, and so cannot choose
   *     another HSM
   * @param variables those of the login; the JVM's own are as old as the JVM
   * @param isOfEarlierTest whether an earlier test has created the key with a handle
   */
  public PytestEnvironment(
      boolean hasFile,
      boolean hasFixtureProvider,
      Map<String, String> variables,
      LongPredicate isOfEarlierTest) {
    this.hasFile = hasFile;
    this.hasFixtureProvider = hasFixtureProvider;
    this.variables = Map.copyOf(variables);
    this.isOfEarlierTest = isOfEarlierTest;
  }

  /** Sets the environment of the running test; null after it. */
  public static void activate(PytestEnvironment environment) {
    active = environment;
  }

  /** Returns the environment of the running test, if that has an HSM. */
  public static Optional<Environment> ifActive() {
    return Optional.ofNullable(active);
  }

  /** Returns whether the project has chosen an HSM with a system property. */
  public static boolean hasChosenAnother() {
    return Variables.HOME.isProperty()
        || Variables.CONFIG.isProperty()
        || Variables.ENDPOINT.isProperty();
  }

  private boolean isBypassed() {
    return !hasFixtureProvider && hasChosenAnother();
  }

  @Override
  public void beforeNewProvider() {}

  @Override
  public Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    ClusterConfig wanted = Objects.requireNonNullElse(cluster, ClusterConfig.NONE);
    if (isBypassed()) {
      return findOutsideHost(wanted, logging);
    }

    List<Server> own = hasFixtureProvider ? List.of() : ownServersOf(wanted);
    if (!own.isEmpty()) {
      return findOutsideHost(wanted.withServers(own), logging);
    }

    // hsmbridge.properties says that the test's HSM stands for production's servers, so they are no
    // finding.
    return Locator.find(hasFile ? wanted.withServers(List.of()) : wanted, logging);
  }

  /** A test may give its program the CA of its HSM, and leave production's address. */
  private static List<Server> ownServersOf(ClusterConfig cluster) {
    if (Identification.testHomeOf(cluster).isEmpty()) {
      return OwnServers.in(cluster);
    }
    return cluster.servers().stream().filter(server -> LOOPBACK.contains(server.host())).toList();
  }

  private static Locator.Result findOutsideHost(ClusterConfig wanted, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return Locator.findOutsideHost(wanted, logging, home -> Optional.empty());
  }

  @Override
  public Optional<Map<String, String>> loginVariables() {
    return isBypassed() ? Optional.empty() : Optional.of(variables);
  }

  /** The stack shows no runner, so all calls of a program count anyway. */
  @Override
  public boolean judgesEachTest() {
    return false;
  }

  @Override
  public long testNumber() {
    return number;
  }

  /** Each test may start the program once. */
  @Override
  public boolean mayReplaceEarlier(String step) {
    return steps.add(step);
  }

  /**
   * Without {@code hsmbridge.properties}, the fixture's provider stays, and the program's shares
   * its session.
   */
  @Override
  public Runnable prepareRegistration(String name, boolean mayReplace) {
    boolean stays = hasFixtureProvider && !hasFile && name.equals("CloudHSM");
    return mayReplace && !stays ? new Registration(name)::whenAskedForName : () -> {};
  }

  @Override
  public String nameOf(Provider provider, String ownName) {
    return Registration.nameOf(provider, ownName);
  }

  @Override
  public String adviceAfter(Problem problem) {
    if (!hasFile) {
      return problem == Problem.WRONG_PASSWORD ? LACKS_FILE : "";
    }
    return ProgramLogsIn.adviceOnFile(problem, variables);
  }

  @Override
  public String adviceOnMissingKey(HsmException refusal) {
    return RefusalTexts.missingKey(refusal).filter(isOfEarlierTest::test).isPresent()
        ? ENDED_KEY
        : "";
  }
}
