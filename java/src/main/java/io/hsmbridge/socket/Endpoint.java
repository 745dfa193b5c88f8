package io.hsmbridge.socket;

import io.hsmbridge.engine.Release;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.time.Duration;

/** An address where a daemon listens; {@code toString()} describes it for messages. */
public interface Endpoint {

  /**
   * Connects within a time that includes the TLS handshake. An interrupt only sets the thread's
   * flag.
   */
  Wire connect(Duration timeout) throws IOException;

  /** Runs work at each of this endpoint's addresses until it throws no {@link IOException}. */
  default <T> T tryInOrder(Work<T> work) throws IOException {
    return work.at(this);
  }

  /**
   * Returns the reason for a failure without this endpoint's name, which the caller's message has
   * already.
   */
  default String reason(IOException e) {
    String reason = Quoting.reason(e);
    int colon = reason.indexOf(": ");
    return colon > 0 && toString().endsWith(reason.substring(0, colon))
        ? reason.substring(colon + 2)
        : reason;
  }

  /** Returns the message for a daemon of another release, which is null if it names none. */
  default String mismatch(String release) {
    return Release.mismatchOfServer(toString(), release);
  }

  /** Returns a sentence that says what to do about a failure. */
  default String remedy(IOException e) {
    return "`hsmbridge status` shows whether the daemon runs.";
  }

  /** Work at a single address. */
  @FunctionalInterface
  interface Work<T> {
    T at(Endpoint place) throws IOException;
  }
}
