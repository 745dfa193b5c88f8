package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Provider;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * An HSM of {@link HsmCommand}, with its place in the JVM; {@link OpenHsms} has all of them. Tests
 * change it only while they hold JUnit's lock.
 */
public final class LocalHsm {

  /** Who has asked for an HSM. */
  public enum Kind {
    /** A test has created it, and is judged when it closes it. */
    TEMPORARY,
    /** An annotation describes it. */
    ANNOTATED,
    /** {@code hsmbridge.properties} describes it. Providers also get it while no HSM is current. */
    OF_RUN
  }

  private final Kind kind;
  private final LoginMode mode;
  private final Shape shape;
  private final Map<String, String> answer;
  private final Checkpoints checkpoints = new Checkpoints(this);
  private final AtomicBoolean isOpen = new AtomicBoolean(true);
  private final AtomicBoolean isEndKnown = new AtomicBoolean();

  private volatile Map<String, String> accepted;
  private Map<String, String> expected;
  private volatile Provider provider;
  private Object facade;

  /** The JVM without this HSM while it is current, and with it while it is suspended. */
  private JvmState otherState;

  /** The values that the system properties of its files had before it was current. */
  private Map<String, String> otherFiles;

  /**
   * Wraps the answer of {@code hsmbridge temporary} about a new HSM. A {@code TemporaryHsm} has no
   * shape.
   */
  LocalHsm(Kind kind, LoginMode mode, Shape shape, Map<String, String> answer) {
    this.kind = kind;
    this.mode = mode;
    this.shape = shape;
    this.answer = answer;
    accepted = TestProperties.named("accept.", answer);
    expected = TestProperties.named("expect.", answer);
  }

  public Kind kind() {
    return kind;
  }

  public LoginMode mode() {
    return mode;
  }

  /**
   * Returns the cluster that {@code hsmbridge.properties} or an annotation has described; null for
   * a temporary HSM.
   */
  public Shape shape() {
    return shape;
  }

  public Path home() {
    return Path.of(answer.get("home"));
  }

  public String user() {
    return answer.get("user");
  }

  public String password() {
    return answer.get("password");
  }

  public String adminPassword() {
    return answer.get("admin_password");
  }

  /** Returns the level of its options, or else of the file that they name. */
  String failOn() {
    return answer.get("fail_on");
  }

  Set<String> accepted() {
    return accepted.keySet();
  }

  public HsmControl control() {
    return controlOf(answer);
  }

  static HsmControl controlOf(Map<String, String> answer) {
    return new HsmControl(
        HsmCommand.channelOf(answer), Path.of(answer.get("home")).getFileName().toString());
  }

  public Checkpoints checkpoints() {
    return checkpoints;
  }

  /** Opens a session with this HSM, whichever is current. */
  public Locator.Result openSession() throws IOException, ProviderInitializationException {
    return TestLocator.findIn(home(), ClusterConfig.NONE, null);
  }

  /** Returns the fixture's own provider; the first call creates it. */
  public synchronized Provider provider(Supplier<Provider> first) {
    if (provider == null) {
      provider = first.get();
    }
    return provider;
  }

  boolean isOwnProvider(Provider candidate) {
    return candidate != null && candidate == provider;
  }

  /** Returns the object by which tests know this HSM; the first call creates it. */
  public synchronized <T> T facade(Class<T> type, Supplier<T> first) {
    if (facade == null) {
      facade = first.get();
    }
    return type.cast(facade);
  }

  /** Replaces the accepted and the expected findings; each map has the reason for each name. */
  public void declare(Map<String, String> nowAccepted, Map<String, String> nowExpected) {
    if (!nowAccepted.equals(accepted)) {
      control().accept(nowAccepted);
      accepted = nowAccepted;
      AwsProcess.followTest();
    }
    if (!nowExpected.equals(expected)) {
      control().expect(nowExpected);
      expected = nowExpected;
    }
  }

  /** Accepts and expects further findings, and returns what takes them away again. */
  public Runnable declareAlso(Map<String, String> alsoAccepted, Map<String, String> alsoExpected) {
    Map<String, String> wereAccepted = accepted;
    Map<String, String> wereExpected = expected;
    declare(union(alsoAccepted, wereAccepted), union(alsoExpected, wereExpected));
    return () -> declare(wereAccepted, wereExpected);
  }

  private static Map<String, String> union(Map<String, String> first, Map<String, String> second) {
    Map<String, String> both = new HashMap<>(first);
    both.putAll(second);
    return both;
  }

  /** Puts this HSM into the JVM's providers and properties, as it was when it left them. */
  void enterJvm() {
    otherFiles = MachineFiles.set(answer);
    JvmState ownState = otherState;
    otherState = JvmState.capture();
    if (ownState != null) {
      returnTo(ownState);
      return;
    }

    // The user's own configuration may lead to another HSM.
    System.setProperty("hsmbridge.config", Locator.configurationIn(home()).toString());
    System.setProperty("hsmbridge.home", home().toString());
  }

  /** Undoes {@link #enterJvm}. */
  void leaveJvm() {
    MachineFiles.set(otherFiles);
    JvmState ownState = JvmState.capture();
    returnTo(otherState);
    otherState = ownState;
  }

  /** Tests without an annotation share the provider and the login of the run's HSM. */
  private void returnTo(JvmState state) {
    if (kind == Kind.OF_RUN) {
      state.restoreAddress();
    } else {
      state.restore();
    }
  }

  public boolean isOpen() {
    return isOpen.get();
  }

  /** Returns whether this call has closed the HSM. That of the run stays open. */
  boolean markClosed() {
    return kind != Kind.OF_RUN && isOpen.getAndSet(false);
  }

  /** Returns true once after the HSM was closed, so that only one test is blamed for that. */
  public boolean hasJustClosed() {
    return !isOpen() && !isEndKnown.getAndSet(true);
  }
}
