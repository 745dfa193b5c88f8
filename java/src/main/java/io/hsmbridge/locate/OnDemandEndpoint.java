package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.Release;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.Interrupts;
import io.hsmbridge.socket.Wire;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Level;

/**
 * The address of a daemon on this computer; starts {@code hsmbridge serve --on-demand} if none is
 * running.
 */
final class OnDemandEndpoint implements Endpoint {

  /** Windows cannot fork, so Python starts twice. Both limits leave time for the operation. */
  private static final Duration START_TIMEOUT =
      Duration.ofSeconds(SystemText.isWindows() ? 55 : 30);

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);
  private static final int MAX_ERROR_BYTES = 2000;

  private final Endpoint endpoint;
  private final Home home;
  private final ReentrantLock lock = new ReentrantLock();
  private IOException failure;
  private long failureTime;

  OnDemandEndpoint(Endpoint endpoint, Home home) {
    this.endpoint = endpoint;
    this.home = home;
  }

  @Override
  public Wire connect(Duration timeout) throws IOException {
    try {
      return endpoint.connect(timeout);
    } catch (IOException e) {
      rethrowUnlessStopped(e);
    }

    lock.lock();
    try {
      if (failure != null && System.nanoTime() - failureTime < PAUSE_AFTER_FAILURE.toNanos()) {
        throw new IOException(failure.getMessage(), failure);
      }
      failure = null;
      try {
        return endpoint.connect(timeout); // another thread may have started the daemon meanwhile
      } catch (IOException e) {
        rethrowUnlessStopped(e);
        start(e);
      }
    } finally {
      lock.unlock();
    }

    Log.LOGGER.log(Level.INFO, "Started {0} for {1}.", new Object[] {commandLine(), endpoint});
    return endpoint.connect(timeout);
  }

  @Override
  public String mismatch(String release) {
    String message = Release.mismatchOfDaemon(home.folder(), release);
    Path command = CommandFinder.findOrNull(home);
    if (command == null) {
      return message;
    }
    return message + " " + Rules.get("release.command").formatted(command);
  }

  /**
   * A start does not help if the daemon is busy, out of this user's reach, or has no HSM to serve.
   */
  private void rethrowUnlessStopped(IOException e) throws IOException {
    Path address = home.endpoint().file();
    boolean stopped =
        Files.notExists(address)
            || e instanceof ConnectException && Files.isWritable(address) && !isListening();
    if (home.isEmpty() || !stopped) {
      throw e;
    }
  }

  /** A daemon that runs can refuse a connection too, at the address of an HSM that has failed. */
  private boolean isListening() {
    if (endpoint.equals(home.endpoint())) {
      return false; // that is what has just failed
    }
    try {
      home.endpoint().connect(Duration.ofSeconds(1)).close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void start(IOException connectError) throws IOException {
    try {
      runServe();
    } catch (IOException e) {
      failure =
          new IOException(
              endpoint.reason(connectError)
                  + "; to start it, "
                  + commandLine()
                  + " was tried: "
                  + Quoting.reason(e),
              e);
      failureTime = System.nanoTime();
      throw failure;
    }
  }

  private void runServe() throws IOException {
    // A file and not a pipe: the daemon outlives this program and would hold a pipe open.
    Path errors = Files.createTempFile("hsmbridge-start-", ".log");
    try {
      Process process =
          CommandLauncher.start(
              home,
              Redirect.from(Redirect.DISCARD.file()),
              Redirect.DISCARD,
              Redirect.to(errors.toFile()),
              "serve",
              "--on-demand");

      // Wait even if this thread is interrupted: other threads may be waiting for the daemon too.
      long end = System.nanoTime() + START_TIMEOUT.toNanos();
      Interrupts interrupts = new Interrupts();
      while (process.isAlive() && System.nanoTime() - end < 0) {
        interrupts.sleep(Duration.ofMillis(5).toNanos());
      }
      interrupts.restore();

      if (process.isAlive()) {
        process.destroyForcibly();
        throw new IOException(
            "it did not answer within " + START_TIMEOUT.toSeconds() + " s" + tail(errors));
      }
      if (process.exitValue() != 0) {
        throw new IOException("it ended with exit code " + process.exitValue() + tail(errors));
      }
    } finally {
      // Windows deletes no file that a process has open, and the daemon has started all the same.
      if (!errors.toFile().delete()) {
        errors.toFile().deleteOnExit();
      }
    }
  }

  private static String tail(Path errors) throws IOException {
    byte[] bytes = Files.readAllBytes(errors);
    int from = Math.max(0, bytes.length - MAX_ERROR_BYTES);
    String text = new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8).strip();
    String line =
        text.replaceAll("\\s*\\R\\s*", " ").replaceFirst("^hsmbridge: |^Usage: .* Error: ", "");
    return line.isEmpty() ? "" : ": " + line;
  }

  private String commandLine() {
    Path program = CommandFinder.findOrNull(home);
    return "`"
        + (program == null ? "hsmbridge" : CommandLine.forShell(program))
        + " serve --on-demand`";
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
