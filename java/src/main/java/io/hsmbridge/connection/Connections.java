package io.hsmbridge.connection;

import io.hsmbridge.finding.Notice;
import io.hsmbridge.finding.Outbox;
import java.io.File;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/** All connections of this JVM, because a provider may outlive its HSM. */
public final class Connections {

  /** Each with its number; a newer one has a higher number. */
  private static final Map<Connection, Long> ALL = new WeakHashMap<>();

  private static long count;

  private Connections() {}

  static void add(Connection connection) {
    synchronized (Connections.class) {
      ALL.put(connection, count++);
    }
    Outbox.sendWith(Connections::offerToNewest);
  }

  private static boolean offerToNewest(Notice notice) {
    return all().stream().anyMatch(connection -> connection.observer().offer(notice));
  }

  /** Ends the sessions with the HSMs in a folder; their further calls fail with this message. */
  public static void closeAllIn(Path home, String message) {
    for (Connection connection : all()) {
      if (connection.address().contains(home + File.separator)) {
        connection.engine().close(message);
      }
    }
  }

  /** Returns the connections, the newest first. */
  private static synchronized List<Connection> all() {
    return ALL.keySet().stream().sorted(Comparator.comparing(ALL::get).reversed()).toList();
  }
}
