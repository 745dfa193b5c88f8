package io.hsmbridge.launcher;

import java.io.PrintStream;

/** Notices a message of a tool on standard error, where its exit code does not tell the failure. */
public final class ErrorWatcher extends PrintStream {

  private final String message;
  private volatile boolean hasSeen;

  private ErrorWatcher(PrintStream stream, String message) {
    super(stream, true);
    this.message = message;
  }

  /** Watches standard error from now on. */
  public static ErrorWatcher install(String message) {
    ErrorWatcher watcher = new ErrorWatcher(System.err, message);
    System.setErr(watcher);
    return watcher;
  }

  public boolean hasSeen() {
    return hasSeen;
  }

  /** {@code println} prints its string with this method too. */
  @Override
  public void print(String text) {
    hasSeen |= message.equals(text);
    ((PrintStream) out).print(text); // in the terminal's charset
  }
}
