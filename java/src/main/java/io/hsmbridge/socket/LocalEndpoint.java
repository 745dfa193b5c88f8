package io.hsmbridge.socket;

import io.hsmbridge.engine.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The daemon of a home: at its socket, or else at its port. Each connection chooses anew, because a
 * daemon may start at any time.
 */
public record LocalEndpoint(Path socket, Path portFile) implements Endpoint {

  @Override
  public Wire connect(Duration timeout) throws IOException {
    Path file = file();
    Endpoint way = file.equals(portFile) ? new PortEndpoint(file) : new UnixEndpoint(file);
    return way.connect(timeout);
  }

  @Override
  public String mismatch(String release) {
    return Release.mismatchOfDaemon(socket.toAbsolutePath().getParent(), release);
  }

  /** Returns the socket or the port file, whichever leads to the daemon now; it may be missing. */
  public Path file() {
    if (UnixEndpoint.fits(socket)) {
      return Files.notExists(socket) && Files.exists(portFile) ? portFile : socket;
    }
    try {
      Path resolved = socket.toRealPath();
      return UnixEndpoint.fits(resolved) ? resolved : portFile;
    } catch (IOException e) {
      return portFile; // there is no socket
    }
  }

  /** Names the usual way for this path, so that the name is the same with and without a daemon. */
  @Override
  public String toString() {
    Endpoint way =
        UnixEndpoint.fits(socket) ? new UnixEndpoint(socket) : new PortEndpoint(portFile);
    return way.toString();
  }
}
