package io.hsmbridge.connection;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Janitor;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.socket.SocketEngine;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * A session with the HSM, which ends when nothing refers to it any more. Default providers with the
 * same user share one, and so share their session keys: the HSM shows these only to the session
 * that created them.
 */
final class SharedSession {

  /** The sessions with a login; also the lock for the fields of all sessions. */
  private static final Set<SharedSession> LOGGED_IN =
      Collections.newSetFromMap(new WeakHashMap<>());

  final Engine engine;
  private final List<Object> terms;
  private String user;
  private int logins;

  SharedSession(Locator.Result found) {
    engine = found.engine();
    engine.onRefusal(Observer::locateRefusal);
    terms = found.terms();

    if (engine instanceof SocketEngine socket) {
      // A test that is judged gets the remedy with its failure.
      socket.logRemediesUnless(() -> Environments.current().judgesEachTest());
    } else {
      // A daemon's session ends with its sockets, which need no code of this jar to be closed.
      Janitor.whenUnreachable(this, engine::close);
    }
  }

  /** Returns where the HSM is, as messages say it. */
  String address() {
    return terms.get(0).toString();
  }

  /**
   * Records a login, and returns the session to use from now on. If another provider has a session
   * with the same user and terms, returns that one and closes this one.
   */
  SharedSession join(String name) {
    Set<SharedSession> ended = new HashSet<>();
    while (true) {
      SharedSession other;
      synchronized (LOGGED_IN) {
        other = user == null ? findOther(name, ended) : null;
        if (other == null) {
          // If there was a user, the HSM had ended that login, and this is a new one.
          if (user == null) {
            logins = 1;
          }
          user = name;
          LOGGED_IN.add(this);
          return this;
        }
        other.logins++;
      }

      if (other.isLoggedIn()) {
        engine.close();
        return other;
      }
      ended.add(other);
      other.leave();
    }
  }

  private SharedSession findOther(String name, Set<SharedSession> ended) {
    return LOGGED_IN.stream()
        .filter(
            other -> name.equals(other.user) && terms.equals(other.terms) && !ended.contains(other))
        .findFirst()
        .orElse(null);
  }

  /** Asks the HSM: after a restart, a daemon may refuse the password that it accepted before. */
  private boolean isLoggedIn() {
    try {
      engine.random(1);
      return true;
    } catch (HsmException e) {
      return false;
    }
  }

  /**
   * Records that a provider stops using this session. Returns whether others still use it, so the
   * login must stay.
   */
  boolean leave() {
    synchronized (LOGGED_IN) {
      if (logins > 1) {
        logins--;
        return true;
      }
      LOGGED_IN.remove(this);
      user = null;
      return false;
    }
  }
}
