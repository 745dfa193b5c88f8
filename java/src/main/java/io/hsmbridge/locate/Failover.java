package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.Wire;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.stream.Collectors;

/** Tries the servers of a cluster in turn, beginning with the one that answered last. */
final class Failover implements Endpoint {

  /** No server can be used, and one of them closed the connection without a reason. */
  static final class ClosedEarlyException extends IOException {

    private static final long serialVersionUID = 1L;

    ClosedEarlyException(String reasons, IOException lastFailure) {
      super(reasons, lastFailure);
    }
  }

  /** A server that refuses a certificate may close the connection before its reason is read. */
  private static final String CERTIFICATE_HINT =
      " (it may not accept the client's certificate, or require one)";

  private final List<Endpoint> endpoints;
  private final Function<IOException, String> remedy;
  private volatile int lastGood;

  Failover(List<? extends Endpoint> endpoints, Function<IOException, String> remedy) {
    this.endpoints = List.copyOf(endpoints);
    this.remedy = remedy;
  }

  @Override
  public String remedy(IOException e) {
    return remedy.apply(e);
  }

  @Override
  public Wire connect(Duration timeout) throws IOException {
    return tryInOrder(place -> place.connect(timeout));
  }

  @Override
  public <T> T tryInOrder(Work<T> work) throws IOException {
    int first = lastGood;
    IOException failure = null;
    StringJoiner reasons = new StringJoiner("; ");
    boolean anyClosedEarly = false;

    for (int i = 0; i < endpoints.size(); i++) {
      int index = (first + i) % endpoints.size();
      Endpoint endpoint = endpoints.get(index);
      try {
        T result = work.at(endpoint);
        if (index != first) {
          Log.LOGGER.log(Level.WARNING, "Connections go to {0} now.", endpoint);
          lastGood = index;
        }
        return result;
      } catch (IOException e) {
        String reason = endpoint + ": " + endpoint.reason(e);
        if (isClosedEarly(e)) {
          anyClosedEarly = true;
          reason += CERTIFICATE_HINT;
        }
        reasons.add(reason);

        if (failure != null) {
          e.addSuppressed(failure);
        }
        failure = e;
      }
    }

    if (anyClosedEarly) {
      throw new ClosedEarlyException(reasons.toString(), failure);
    }
    throw new IOException(reasons.toString(), failure);
  }

  private static boolean isClosedEarly(IOException e) {
    return e instanceof EOFException
        || e instanceof SocketException
            && !(e instanceof ConnectException)
            && !(e instanceof NoRouteToHostException);
  }

  @Override
  public String toString() {
    return endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(", "));
  }
}
