package io.hsmbridge.launcher;

import java.io.PrintStream;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Notices messages of a tool on standard error, where its exit code does not tell the failure. */
public final class ErrorWatcher extends PrintStream {

  private final List<Pattern> messages;
  private volatile boolean hasSeen;

  private ErrorWatcher(PrintStream stream, List<Pattern> messages) {
    super(stream, true);
    this.messages = messages;
  }

  /** Watches standard error from now on, for messages as the tool's resources have them. */
  public static ErrorWatcher install(String... messages) {
    ErrorWatcher watcher =
        new ErrorWatcher(System.err, Stream.of(messages).map(ErrorWatcher::pattern).toList());
    System.setErr(watcher);
    return watcher;
  }

  /** In a resource, {@code {0}} stands for any text, and an apostrophe is doubled. */
  private static Pattern pattern(String message) {
    String quoted = Pattern.quote(message.replace("''", "'"));
    return Pattern.compile(quoted.replaceAll("\\{\\d}", "\\\\E.*\\\\Q"), Pattern.DOTALL);
  }

  public boolean hasSeen() {
    return hasSeen;
  }

  /** {@code println} prints its string with this method too. */
  @Override
  public void print(String text) {
    hasSeen |= messages.stream().anyMatch(each -> each.matcher(String.valueOf(text)).matches());
    ((PrintStream) out).print(text); // in the terminal's charset
  }
}
