package io.hsmbridge.connection;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Notices that a program creates a second provider without a configuration; AWS's client connects
 * only once.
 */
public final class DefaultProviders {

  private static final AtomicBoolean PROGRAM_HAS_ONE = new AtomicBoolean();

  private DefaultProviders() {}

  /**
   * Notes a new provider. Tests that share a JVM may each create one, and hsmbridge creates one for
   * each new HSM.
   */
  public static void created(Connection connection) {
    CallSite site = CallSite.current();
    if (site.isOwnCall()) {
      forget();
      return;
    }

    boolean isOfOneProgram = site.isOutsideTests() || Connections.knowsTests();
    if (isOfOneProgram && PROGRAM_HAS_ONE.getAndSet(true)) {
      connection.recordFinding("second-provider", "");
    }
  }

  /** Lets the next test create a provider, as a new program would. */
  static void forget() {
    PROGRAM_HAS_ONE.set(false);
  }
}
