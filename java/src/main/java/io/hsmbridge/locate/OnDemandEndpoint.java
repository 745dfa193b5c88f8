package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.UnixEndpoint;
import io.hsmbridge.socket.Wire;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Level;

/** The address of a daemon on this computer, which is started if none is running. */
final class OnDemandEndpoint implements Endpoint {

  /** Pause after a failed start: many threads may ask for a connection at once. */
  private static final long PAUSE = Duration.ofSeconds(5).toNanos();

  private static final Duration GLANCE = Duration.ofSeconds(1);

  private final Endpoint endpoint;
  private final Home home;
  private final DaemonLauncher daemon;
  private final ReentrantLock lock = new ReentrantLock();
  private IOException failure;
  private long failed;

  OnDemandEndpoint(Endpoint endpoint, Home home) {
    this.endpoint = endpoint;
    this.home = home;
    this.daemon = new DaemonLauncher(home);
  }

  @Override
  public Wire connect(Duration timeout) throws IOException {
    try {
      return endpoint.connect(timeout);
    } catch (IOException e) {
      if (!nobodyListens(e)) {
        throw e;
      }
      return startAndConnect(timeout);
    }
  }

  /**
   * Tells whether no daemon is running; it could also be busy, out of reach for this user, or without an HSM to serve.
   */
  private boolean nobodyListens(IOException e) {
    Path socket = home.socket();
    return !home.isEmpty()
        && (Files.notExists(socket) || e instanceof ConnectException && Files.isWritable(socket) && !answers(socket));
  }

  /** Tells whether the daemon runs all the same: one of its HSMs may have failed. */
  private static boolean answers(Path socket) {
    try {
      new UnixEndpoint(socket).connect(GLANCE).close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private Wire startAndConnect(Duration timeout) throws IOException {
    lock.lock();
    try {
      if (failure != null && System.nanoTime() - failed < PAUSE) {
        throw new IOException(failure.getMessage(), failure);
      }
      failure = null;
      try {
        // Another thread may have started the daemon meanwhile.
        return endpoint.connect(timeout);
      } catch (IOException stillAbsent) {
        if (!nobodyListens(stillAbsent)) {
          throw stillAbsent;
        }
        start(stillAbsent);
      }
    } finally {
      lock.unlock();
    }
    Log.LOGGER.log(Level.INFO, "Started {0} for {1}.", new Object[] {daemon, endpoint});
    return endpoint.connect(timeout);
  }

  private void start(IOException absent) throws IOException {
    try {
      daemon.start();
    } catch (IOException e) {
      failure =
          new IOException(endpoint.reason(absent) + "; to start it, " + daemon + " was tried: " + Quoting.reason(e), e);
      failed = System.nanoTime();
      throw failure;
    }
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
