package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;

/**
 * Reports the uses of one JCA object, and notices that several threads use it. One that prepares
 * the object for another thread does not count.
 */
final class Uses {

  /** Reports the algorithm. It runs for each operation, since the object may outlive a test. */
  Runnable onUse = () -> {};

  private final Connection connection;
  private final String type;

  /**
   * The hash of the thread, not the thread, which would stay in memory; 0 before the first
   * operation.
   */
  private int last;

  /** {@code type} is JCA's name for the object, such as {@code Cipher}. */
  Uses(Connection connection, String type) {
    this.connection = connection;
    this.type = type;
  }

  /** Notes that the current thread ends an operation of the object. */
  void finishes() {
    onUse.run();
    int current = System.identityHashCode(Thread.currentThread());
    int before = last;
    last = current;
    if (before != 0 && before != current) {
      connection.recordFinding("shared-by-threads", type);
    }
  }
}
