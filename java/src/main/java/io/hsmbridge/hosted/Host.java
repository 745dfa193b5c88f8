package io.hsmbridge.hosted;

import io.hsmbridge.engine.HsmException;
import java.nio.ByteBuffer;
import java.util.Map;

/** The process that started this JVM and has the engine implements this interface. */
public interface Host {

  /**
   * Opens a new session that nobody has logged in to.
   *
   * @param cluster the identifier of the HSM's cluster; null for the default HSM
   * @param rules restrictions of this session: {@code clear_extraction}, Boolean, false to get no keys in clear even if
   *     the HSM allows it; {@code min_hsms}, Long, the number of HSMs that a key must be on
   * @return a number that names the session and is never used again
   * @throws HsmException if there is no such cluster, or its HSM cannot be opened
   */
  long open(String cluster, Map<String, Object> rules);

  /** Answers a frame in a direct buffer as a daemon does (docs/protocol.md); the caller wipes the answer's frame. */
  byte[] ask(long session, ByteBuffer request);

  /**
   * Lets calls cross the border in a direct buffer that both sides see; {@link InProcess} says how. The result carries
   * out the call that stands in it, and throws {@link HsmException} if the engine refuses.
   */
  Runnable channel(ByteBuffer memory);

  /**
   * Lets the host keep its state of the current thread, which it otherwise creates again for each call. This is for
   * threads that call often; the host limits their number.
   */
  void keepThread();
}
