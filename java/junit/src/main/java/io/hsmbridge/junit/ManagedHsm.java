package io.hsmbridge.junit;

import io.hsmbridge.fixture.JvmState;
import io.hsmbridge.fixture.LocalHsm;
import io.hsmbridge.run.HsmControl;
import io.hsmbridge.testing.TemporaryHsm;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;

/**
 * An HSM that the extension has created. Several can be open, but only the current one is in the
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

  private static ManagedHsm current;

  private final Shape shape;
  private final TemporaryHsm hsm;
  private final LocalHsm local;
  private final Deque<Checkpoint> checkpoints = new ArrayDeque<>();
  private Map<String, String> accepted = Map.of();
  private Map<String, String> expected = Map.of();

  /** Whether the extension has closed the HSM, or has blamed the test that did. */
  private boolean isEndKnown;

  /**
   * Creates an HSM, and makes it the current one.
   *
   * @param test the name for findings that belong to no test, such as those of a bean's end
   */
  ManagedHsm(Shape shape, String test) {
    suspendCurrent();
    this.shape = shape;
    hsm = new TemporaryHsm(shape.options().toArray(String[]::new));
    local = LocalHsm.current().orElseThrow();
    local.beginTests(test);
    current = this;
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

  /** Makes this the current HSM of other tests; {@code test} is as for the constructor. */
  void handOver(String test) {
    makeCurrent();
    local.beginTests(test);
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

  /** Adds a checkpoint. */
  Checkpoint save() {
    makeCurrent();
    local.control().save();
    checkpoints.push(new Checkpoint());
    return checkpoints.peek();
  }

  /** Returns to a checkpoint, and drops it with all later ones. One that is dropped is ignored. */
  void restore(Checkpoint checkpoint) {
    while (isOpen() && checkpoints.contains(checkpoint)) {
      makeCurrent();
      checkpoints.pop().jvm.restore();
      local.control().restore();
    }
  }

  /** Replaces the accepted and the expected findings. */
  void declare(Settings settings) {
    if (!settings.accepted().equals(accepted)) {
      local.control().accept(settings.accepted());
      accepted = settings.accepted();
    }
    if (!settings.expected().equals(expected)) {
      local.control().expect(settings.expected());
      expected = settings.expected();
    }
  }

  /**
   * Judges what programs have done since the last check.
   *
   * @throws IllegalStateException once, if a test has closed the HSM: its findings would go unseen
   */
  Optional<HsmControl.Failure> check(String test, FailOn failOn) {
    if (isOpen()) {
      return local.check(test, failOn.word());
    }
    if (!isEndKnown) {
      isEndKnown = true;
      throw new IllegalStateException(CLOSED_BY_A_TEST);
    }
    return Optional.empty();
  }

  void close() {
    isEndKnown = true;
    if (current == this) {
      current = null;
    }
    hsm.close();
  }
}
