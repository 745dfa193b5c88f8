import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Records what a remedy logs, at any level. */
final class Log extends Handler implements AutoCloseable {
  private final List<LogRecord> records = new CopyOnWriteArrayList<>();
  private final Logger logger;

  Log(Class<?> remedy) {
    logger = Logger.getLogger(remedy.getName());
    logger.setLevel(Level.ALL);
    logger.addHandler(this);
  }

  /** Returns each record's level and the class of its cause. */
  List<String> lines() {
    return records.stream()
        .map(each -> each.getLevel() + " " + each.getThrown().getClass().getSimpleName())
        .toList();
  }

  @Override
  public void publish(LogRecord record) {
    records.add(record);
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
    logger.setLevel(null);
  }
}
