package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.Method;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.logging.Level;

/** Logs in to a new session as to the last one. Whoever changes the login holds the lock of {@link Sessions}. */
final class LoginAgain {

  private final Endpoint endpoint;
  private volatile StoredLogin login;
  private volatile Consumer<BiConsumer<String, byte[]>> source;

  /** Why the last login could not be repeated; null if it could. */
  private RefusedLogin refused;

  LoginAgain(Endpoint endpoint) {
    this.endpoint = endpoint;
  }

  /** Tells whether somebody is logged in. */
  boolean isKnown() {
    return login != null;
  }

  /** Remembers a login for later sessions, or forgets it if null. */
  void remember(StoredLogin next) {
    refused = null;
    login = next;
  }

  /** Sets where to read the login again if it is refused. */
  void readFrom(Consumer<BiConsumer<String, byte[]>> next) {
    source = next;
  }

  /** Logs in, if somebody was in the last session; throws if the daemon refuses, or did so a short time ago. */
  void to(Link link, long deadline) throws IOException {
    StoredLogin again = refused == null ? login : read();
    if (again == null) {
      return;
    }
    try {
      link.exchange(Method.LOGIN, MessageReader::nil, false, deadline, again.user(), again.password());
    } catch (HsmException e) {
      Log.LOGGER.log(
          Level.WARNING, "Could not log in again at {0}: {1}", new Object[] {endpoint, e.getMessage()});
      if (RefusedLogin.isAboutCredentials(e)) {
        // The same wrong password must not be sent again and again.
        refused = source == null ? null : new RefusedLogin(again, e, refused);
        login = null;
      }
      throw e;
    }
    remember(again);
    Log.LOGGER.log(
        Level.INFO, "Opened another session with {0} and logged in again; the session keys of the last one are gone.",
        endpoint);
  }

  /** Returns the login to try after the last one was refused. */
  private StoredLogin read() {
    StoredLogin[] read = new StoredLogin[1];
    source.accept((user, password) -> read[0] = new StoredLogin(user, password));
    if (read[0] == null || !refused.allows(read[0])) {
      throw refused.again();
    }
    return read[0];
  }
}
