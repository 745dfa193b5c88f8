package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;

/**
 * Notices that several threads use one JCA object. One that prepares the object for another thread
 * does not count.
 */
final class OwnThread {

  private final Connection connection;
  private final String type;

  /**
   * The hash of the thread, not the thread, which would stay in memory; 0 before the first
   * operation.
   */
  private int last;

  /** {@code type} is JCA's name for the object, such as {@code Cipher}. */
  OwnThread(Connection connection, String type) {
    this.connection = connection;
    this.type = type;
  }

  /** Notes that the current thread ends an operation of the object. */
  void finishes() {
    int current = System.identityHashCode(Thread.currentThread());
    int before = last;
    last = current;
    if (before != 0 && before != current) {
      connection.recordFinding("shared-by-threads", type);
    }
  }
}
