package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import java.security.InvalidAlgorithmParameterException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reports the uses of one JCA object, and notices that several threads use it. One that prepares
 * the object for another thread does not count.
 */
final class Uses {

  /** Reports the algorithm. It runs for each operation, since the object may outlive a test. */
  Runnable onUse = () -> {};

  private final Connection connection;
  private final String type;
  private List<Map.Entry<String, String>> findingsOfInit = List.of();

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

  /**
   * Records a finding about the parameters with which the object is initialised, now and at each
   * use.
   */
  void recordFinding(String name, String detail) throws InvalidAlgorithmParameterException {
    connection.recordFinding(name, detail, ExceptionMapping::parameters);
    findingsOfInit =
        Stream.concat(findingsOfInit.stream(), Stream.of(Map.entry(name, detail))).toList();
  }

  /** Forgets those findings, because the object is initialised anew. */
  void forgetFindings() {
    findingsOfInit = List.of();
  }

  /** Notes that the current thread ends an operation of the object. */
  void finishes() {
    onUse.run();
    findingsOfInit.forEach(each -> connection.recordFinding(each.getKey(), each.getValue()));

    int current = System.identityHashCode(Thread.currentThread());
    int before = last;
    last = current;
    if (before != 0 && before != current) {
      connection.recordFinding("shared-by-threads", type);
    }
  }
}
