package io.hsmbridge.connection;

import java.io.File;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/** All connections of this JVM, because a provider may outlive its HSM. */
public final class Connections {

  private static final Set<Connection> ALL = Collections.newSetFromMap(new WeakHashMap<>());

  private Connections() {}

  static synchronized void add(Connection connection) {
    ALL.add(connection);
  }

  /** Ends the sessions with the HSMs in a folder; their further calls fail with this message. */
  public static void closeAllIn(Path home, String message) {
    for (Connection connection : all()) {
      if (connection.address().contains(home + File.separator)) {
        connection.engine().close(message);
      }
    }
  }

  private static synchronized List<Connection> all() {
    return List.copyOf(ALL);
  }
}
