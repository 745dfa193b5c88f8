package io.hsmbridge.junit;

import io.hsmbridge.fixture.Fixtures;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.OpenHsms;
import io.hsmbridge.run.Shape;
import java.util.HashMap;
import java.util.Map;

/**
 * The HSMs of classes that have ended, for the next class that describes the same cluster. A
 * provider that the program keeps in a static field so goes on working. They end with the JVM. Not
 * thread-safe: tests reach them while they hold JUnit's lock.
 */
final class IdleHsms {

  private static final Map<Shape, LocalHsm> BY_SHAPE = new HashMap<>();

  private IdleHsms() {}

  /**
   * Returns an idle HSM, or else a new one, as the current one.
   *
   * @param test the name for findings that belong to no test
   */
  static LocalHsm take(Settings settings, String test) {
    LocalHsm idle = BY_SHAPE.remove(settings.shape());
    if (idle == null || !idle.isOpen()) {
      return Fixtures.annotated(test, settings.mode(), settings.shape());
    }
    OpenHsms.makeCurrent(idle);
    idle.control().nameTest(test);
    return idle;
  }

  /** Keeps an HSM whose changes are undone, or closes it if one of its shape is idle already. */
  static void add(LocalHsm hsm) {
    if (hsm.isOpen() && BY_SHAPE.putIfAbsent(hsm.shape(), hsm) != null) {
      Fixtures.close(hsm);
    }
  }
}
