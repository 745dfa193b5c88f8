package io.hsmbridge.launcher;

import java.io.PrintStream;
import java.text.MessageFormat;
import java.text.ParsePosition;
import java.util.List;
import java.util.stream.Stream;

/** Notices messages of a tool on standard error, where its exit code does not tell the failure. */
public final class ErrorWatcher extends PrintStream {

  private final List<MessageFormat> messages;
  private volatile boolean hasSeen;

  private ErrorWatcher(PrintStream stream, List<MessageFormat> messages) {
    super(stream, true);
    this.messages = messages;
  }

  /** Watches standard error from now on, for patterns of {@link MessageFormat}. */
  public static ErrorWatcher install(String... patterns) {
    ErrorWatcher watcher =
        new ErrorWatcher(System.err, Stream.of(patterns).map(MessageFormat::new).toList());
    System.setErr(watcher);
    return watcher;
  }

  public boolean hasSeen() {
    return hasSeen;
  }

  /** {@code println} prints its string with this method too. */
  @Override
  public void print(String text) {
    hasSeen |= messages.stream().anyMatch(each -> each.parse(text, new ParsePosition(0)) != null);
    ((PrintStream) out).print(text); // in the terminal's charset
  }
}
