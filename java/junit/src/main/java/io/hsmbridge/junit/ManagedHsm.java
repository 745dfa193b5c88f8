package io.hsmbridge.junit;

import io.hsmbridge.context.Shape;
import io.hsmbridge.context.TestProperties;
import io.hsmbridge.fixture.JvmState;
import io.hsmbridge.fixture.LocalHsm;
import io.hsmbridge.run.CreatedHsm;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.HsmControl;
import io.hsmbridge.run.RunChecks;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An HSM that the extension gives to tests. Several can be open, but only the current one is in the
 * JVM's providers. Not thread-safe: tests reach it while they hold JUnit's lock.
 */
final class ManagedHsm {

  /** A state of the HSM and of the JVM's way to it. Each is equal only to itself. */
  static final class Checkpoint {
    private final JvmState jvm = JvmState.capture();
  }

  private static final String CLOSED_BY_A_TEST =
      "A test has closed the HSM of @CloudHsmTest, so it cannot be judged, and no other test can"
          + " use it. Remove the call of close(), or @AutoClose: the extension closes it.";

  private static final String UNDOES_REGISTRATION =
      "hsmbridge: WARNING: A static initializer has registered the provider CloudHSM, and"
          + " @CloudHsmTest undoes that for later classes. To keep it as in production, create"
          + " src/test/resources/hsmbridge.properties.";

  private static final List<ManagedHsm> ALL = new CopyOnWriteArrayList<>();

  private static ManagedHsm current;
  private static ManagedHsm ofRun;

  private final Shape shape;
  private final TemporaryHsm hsm;
  private final LocalHsm local;
  private final Deque<Checkpoint> checkpoints = new ArrayDeque<>();
  private Map<String, String> accepted = Map.of();
  private Map<String, String> expected = Map.of();

  /** Whether the extension has closed the HSM, or has blamed the test that did. */
  private boolean isEndKnown;

  private ManagedHsm(Shape shape, LocalHsm local) {
    this.shape = shape;
    this.local = local;
    hsm = (TemporaryHsm) TestHsm.current();
    current = this;
    ALL.add(this);
  }

  /**
   * Creates an HSM, and makes it the current one.
   *
   * @param test the name for findings that belong to no test, such as those of a bean's end
   */
  static ManagedHsm create(Shape shape, String test) {
    suspendCurrent();
    return new ManagedHsm(shape, LocalHsm.annotated(test, shape));
  }

  /** Returns the HSM of the file, which tests without an annotation use too. */
  static ManagedHsm ofRun() {
    if (ofRun == null) {
      suspendCurrent();
      LocalHsm local = LocalHsm.ofRun();
      local.resume();

      Settings settings = Settings.ofRun();
      ofRun = new ManagedHsm(settings.shape(), local);
      ofRun.accepted = settings.accepted();
      ofRun.expected = settings.expected();
    }
    return ofRun;
  }

  /** Leaves the JVM without a current HSM of the extension. */
  static void suspendCurrent() {
    if (current != null) {
      current.local.suspend();
      current = null;
    }
  }

  /**
   * Makes this the HSM of the provider {@code CloudHSM}, and of new providers.
   *
   * @throws IllegalStateException if a test has closed it
   */
  void makeCurrent() {
    if (!isOpen()) {
      throw new IllegalStateException(CLOSED_BY_A_TEST);
    }
    if (current != this) {
      suspendCurrent();
      local.resume();
      current = this;
    }
  }

  void makeCurrentIfOpen() {
    if (isOpen()) {
      makeCurrent();
    }
  }

  /** Makes this the current HSM of other tests; {@code test} is as for {@link #create}. */
  void handOver(String test) {
    makeCurrent();
    local.nameTest(test);
  }

  Shape shape() {
    return shape;
  }

  TemporaryHsm temporaryHsm() {
    return hsm;
  }

  boolean isOpen() {
    return local.isOpen();
  }

  private HsmControl control() {
    return local.created().control();
  }

  /** Adds a checkpoint. */
  Checkpoint save() {
    makeCurrent();
    control().save();
    checkpoints.push(new Checkpoint());
    return checkpoints.peek();
  }

  /** Returns to a checkpoint, and drops it with all later ones. One that is dropped is ignored. */
  void restore(Checkpoint checkpoint) {
    while (isOpen() && checkpoints.contains(checkpoint)) {
      makeCurrent();
      JvmState jvm = checkpoints.pop().jvm;
      // With the file, providers and properties are the program's, which may set them only once.
      if (!TestProperties.exists()) {
        rollBack(jvm);
      }
      control().restore();
    }
  }

  /** A static initializer does not run again, so its provider stays until the class ends. */
  private void rollBack(JvmState jvm) {
    if (!JvmState.hasProviderOfStaticInitializer()) {
      jvm.restore();
    } else if (checkpoints.isEmpty()) {
      System.err.println(UNDOES_REGISTRATION);
      jvm.restore();
    } else {
      jvm.restoreProperties();
    }
  }

  /** Replaces the accepted and the expected findings. */
  void declare(Settings settings) {
    if (!settings.accepted().equals(accepted)) {
      control().accept(settings.accepted());
      accepted = settings.accepted();
    }
    if (!settings.expected().equals(expected)) {
      control().expect(settings.expected());
      expected = settings.expected();
    }
  }

  /**
   * Judges what programs have done since the last check, also with the providers of other HSMs.
   *
   * @param outer the HSMs of the classes around the test, on which it may work too
   * @throws IllegalStateException once, if a test has closed the HSM: its findings would go unseen
   */
  Optional<Failure> check(String test, FailOn failOn, Collection<ManagedHsm> outer) {
    List<CreatedHsm> allowed =
        ALL.stream()
            .filter(other -> other.isOpen() && (other.shape.equals(shape) || outer.contains(other)))
            .map(other -> other.local.created())
            .toList();

    if (isOpen()) {
      return RunChecks.check(test, failOn.word(), local.created(), allowed);
    }
    if (!isEndKnown) {
      isEndKnown = true;
      throw new IllegalStateException(CLOSED_BY_A_TEST);
    }
    return Optional.empty();
  }

  /** Judges what programs have done on this HSM alone. */
  Optional<Failure> checkAlone(String test, FailOn failOn) {
    return isOpen() ? control().check(test, failOn.word()) : Optional.empty();
  }

  /** Returns whether tests have had the file's cluster and another, each with its own providers. */
  static boolean hasOtherThanRunHsm() {
    return TestProperties.exists() && ALL.stream().anyMatch(each -> each != ofRun);
  }

  void close() {
    isEndKnown = true;
    ALL.remove(this);
    if (current == this) {
      current = null;
    }
    hsm.close();
  }
}
