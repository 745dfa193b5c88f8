package io.hsmbridge.socket;

import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.time.Duration;

/** An address where a daemon listens; {@code toString()} describes it for messages. */
public interface Endpoint {

  /**
   * Connects. An interrupt of the thread does not end this, but sets the thread's flag.
   *
   * @param timeout for everything, including a TLS handshake
   * @return the connection, which the caller closes
   * @throws IOException if no daemon answers, or the TLS handshake fails; the message says why
   */
  Wire connect(Duration timeout) throws IOException;

  /**
   * Runs work at the first address where it throws no {@link IOException}, if this endpoint has several. If it succeeds
   * at none, the exception says why.
   */
  default <T> T tryInOrder(Work<T> work) throws IOException {
    return work.at(this);
  }

  /** Says why this endpoint failed, without its name, which the caller's message has already. */
  default String reason(IOException e) {
    String reason = Quoting.reason(e);
    int colon = reason.indexOf(": ");
    return colon > 0 && toString().endsWith(reason.substring(0, colon)) ? reason.substring(colon + 2) : reason;
  }

  /** What is done at an endpoint that stands for one place. */
  @FunctionalInterface
  interface Work<T> {
    T at(Endpoint place) throws IOException;
  }
}
