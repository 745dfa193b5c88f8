package io.hsmbridge.locate;

import io.hsmbridge.socket.Interrupts;
import io.hsmbridge.text.Quoting;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Starts {@code hsmbridge serve} for a home; the daemon stops by itself when it is idle. */
record DaemonLauncher(Home home) {

  private static final long SECONDS = 30;
  private static final long MOST_SHOWN = 2000;

  /** The command line, for messages. */
  @Override
  public String toString() {
    Path program = CommandFinder.find(home);
    return "`" + (program == null ? "hsmbridge" : Quoting.forShell(program)) + " serve --on-demand`";
  }

  /** Starts the daemon, unless one runs, and waits until it answers; the message of a failure has its error output. */
  void start() throws IOException {
    // A file and not a pipe: the daemon outlives this program and would hold a pipe open.
    Path said = Files.createTempFile("hsmbridge-start-", ".log");
    try {
      Process process =
          CommandLauncher.start(
              home,
              Redirect.from(new File("/dev/null")),
              Redirect.DISCARD,
              Redirect.to(said.toFile()),
              "serve",
              "--on-demand");
      if (!ends(process)) {
        process.destroyForcibly();
        throw new IOException("it did not answer within " + SECONDS + " s" + lastWords(said));
      }
      if (process.exitValue() != 0) {
        throw new IOException("it ended with exit code " + process.exitValue() + lastWords(said));
      }
    } finally {
      Files.deleteIfExists(said);
    }
  }

  /** Waits for the end of the process, even if the thread is interrupted: others may be waiting for the daemon too. */
  private static boolean ends(Process process) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    Interrupts interrupts = new Interrupts();
    while (process.isAlive() && System.nanoTime() - end < 0) {
      interrupts.sleep(TimeUnit.MILLISECONDS.toNanos(5));
    }
    interrupts.restore();
    return !process.isAlive();
  }

  private static String lastWords(Path said) throws IOException {
    byte[] bytes = Files.readAllBytes(said);
    int from = (int) Math.max(0, bytes.length - MOST_SHOWN);
    String text = new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8).strip();
    String line = text.replaceAll("\\s*\\R\\s*", " ").replaceFirst("^hsmbridge: |^Usage: .* Error: ", "");
    return line.isEmpty() ? "" : ": " + line;
  }
}
