package io.hsmbridge.hosted;

import io.hsmbridge.engine.HsmException;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * The Python process that has started this JVM, and has the engine. {@code bridge/jvm/engine.py}
 * implements this interface as a proxy of JPype.
 */
public interface Host {

  /**
   * Opens a new session that is not logged in.
   *
   * @param cluster the identifier of the HSM's cluster; null for the default HSM
   * @param rules restrictions of this session: {@code clear_extraction}, Boolean, false to get no
   *     keys in clear even if the HSM allows it; {@code min_hsms}, Long, the number of HSMs that a
   *     key must be on
   * @return a number that names the session and is never used again
   * @throws HsmException if there is no such cluster, or its HSM cannot be opened
   */
  long open(String cluster, Map<String, Object> rules);

  /**
   * Answers a frame in a direct buffer as a daemon does (docs/development/protocol.md); the caller
   * wipes the answer's frame.
   */
  byte[] ask(long session, ByteBuffer request);

  /**
   * Returns a task that runs the call in a shared direct buffer, whose format {@link InProcess}
   * describes.
   */
  Runnable channel(ByteBuffer memory);

  /**
   * Asks the host to keep its state for the current thread instead of creating it for each call.
   */
  void keepThread();
}
