package io.hsmbridge.locate;

import io.hsmbridge.engine.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;

/** Sends the provider's log where the configuration says; without one, the program's own handlers get it. */
final class Logs {

  private static final String TERMINAL = "term";

  private static final Map<String, Level> LEVELS =
      Map.of(
          "error", Level.SEVERE, "warn", Level.WARNING, "info", Level.INFO, "debug", Level.FINE, "trace", Level.FINEST);

  private static final Map<String, Handler> HANDLERS = new HashMap<>();

  private Logs() {}

  /** Adds a file or the terminal; the home has the log file, unless the configuration names one. */
  static synchronized void configure(LogConfig config, Home home) throws IOException {
    boolean terminal = TERMINAL.equals(config.type());
    Path file = config.file() == null ? home.logFile() : config.file().toAbsolutePath();
    String place = terminal ? TERMINAL : file.toString();
    Level level = LEVELS.get(config.level() == null ? "info" : config.level());
    Handler handler = HANDLERS.get(place);
    // Providers that share a file get the lowest level that one of them asks for.
    boolean shared = handler != null;
    if (!shared) {
      String interval = config.interval() == null ? "daily" : config.interval();
      handler = terminal ? new ConsoleHandler() : new LogFile(file, interval, Clock.systemUTC());
      handler.setFormatter(new LogLine());
      HANDLERS.put(place, handler);
      Log.LOGGER.addHandler(handler);
    }
    if (!shared || level.intValue() < handler.getLevel().intValue()) {
      handler.setLevel(level);
    }
    // Or else the program's own handlers, usually its terminal, would get the log too.
    Log.LOGGER.setUseParentHandlers(false);
    Log.LOGGER.setLevel(lowest());
  }

  private static Level lowest() {
    return HANDLERS.values().stream()
        .map(Handler::getLevel)
        .min((one, other) -> Integer.compare(one.intValue(), other.intValue()))
        .orElse(Level.WARNING);
  }
}
