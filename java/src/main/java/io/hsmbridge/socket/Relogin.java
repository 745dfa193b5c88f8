package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.Method;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.logging.Level;

/**
 * Repeats the login in a new session. Changing the login requires the lock of {@link
 * SessionKeeper}.
 */
final class Relogin {

  private final Endpoint endpoint;
  private volatile StoredLogin login;
  private volatile Consumer<BiConsumer<String, byte[]>> source;
  private RefusedLogin refused; // null unless repeating the login failed

  Relogin(Endpoint endpoint) {
    this.endpoint = endpoint;
  }

  boolean isLoggedIn() {
    return login != null;
  }

  /** Remembers a login for later sessions, or forgets it if null. */
  void remember(StoredLogin next) {
    refused = null;
    login = next;
  }

  /** Sets the source of a fresh login, for when the stored one is refused. */
  void readFrom(Consumer<BiConsumer<String, byte[]>> next) {
    source = next;
  }

  /**
   * Repeats the last session's login, if any; throws if the daemon refuses it, or did so recently.
   */
  void repeatOn(Link link, long deadline) throws IOException {
    StoredLogin again = refused == null ? login : readFreshLogin();
    if (again == null) {
      return;
    }

    try {
      link.exchange(
          Method.LOGIN, MessageReader::nil, false, deadline, again.user(), again.password());
    } catch (HsmException e) {
      Log.LOGGER.log(
          Level.WARNING,
          "Could not log in again at {0}: {1}",
          new Object[] {endpoint, e.getMessage()});
      if (RefusedLogin.isAboutCredentials(e)) {
        // The same wrong password must not be sent again and again.
        refused = source == null ? null : new RefusedLogin(again, e, refused);
        login = null;
      }
      throw e;
    }

    remember(again);
    Log.LOGGER.log(
        Level.INFO,
        "Opened another session with {0} and logged in again; the session keys of the last one are gone.",
        endpoint);
  }

  private StoredLogin readFreshLogin() {
    StoredLogin[] read = new StoredLogin[1];
    source.accept((user, password) -> read[0] = new StoredLogin(user, password));
    if (read[0] == null || !refused.allows(read[0])) {
      throw refused.asException();
    }
    return read[0];
  }
}
