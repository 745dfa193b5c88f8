package io.hsmbridge.connection;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.environment.Environment;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Notices that a program creates a second provider without a configuration; AWS's client connects
 * only once.
 */
public final class DefaultProviders {

  private static final long NEVER = -1;

  /**
   * The number of the test in which the program last created one. Each test may, as a new program
   * would.
   */
  private static final AtomicLong CREATED = new AtomicLong(NEVER);

  private DefaultProviders() {}

  /** Forgets the program's provider, because hsmbridge has created its own for a new HSM. */
  static void countAnew() {
    CREATED.set(NEVER);
  }

  /** Notes a new provider of the program. Tests that share a JVM may each create one. */
  public static void created(Connection connection, boolean mayReplace) {
    Environment environment = Environments.current();
    boolean isOfOneProgram = CallSite.current().isOutsideTests() || environment.judgesEachTest();
    long now = environment.testNumber();
    if (isOfOneProgram && CREATED.getAndSet(now) == now && !mayReplace) {
      connection.recordFinding("second-provider", "");
    }
  }
}
