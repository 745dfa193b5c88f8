package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;

/**
 * Formats a record as one line: time in UTC, level as AWS calls it, logger, message; then a stack trace.
 */
final class LogLine extends Formatter {

  private static final Map<Level, String> NAMES =
      Map.of(
          Level.SEVERE, "ERROR",
          Level.WARNING, "WARN",
          Level.FINE, "DEBUG",
          Level.FINER, "DEBUG",
          Level.FINEST, "TRACE");

  @Override
  public String format(LogRecord record) {
    String time = record.getInstant().truncatedTo(ChronoUnit.MILLIS).toString();
    String level = NAMES.getOrDefault(record.getLevel(), record.getLevel().getName());
    String message = Quoting.printable(formatMessage(record));
    StringWriter line = new StringWriter();
    line.append(time + " " + level + " " + record.getLoggerName() + ": " + message + System.lineSeparator());
    if (record.getThrown() != null) {
      record.getThrown().printStackTrace(new PrintWriter(line, true));
    }
    return line.toString();
  }
}
