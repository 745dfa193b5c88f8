package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;

/** Opens links in the current session; if that has ended, opens a new one and logs in again. */
final class SessionKeeper {

  /** Held while a session is opened, and while the login changes. */
  final ReentrantLock lock = new ReentrantLock();

  final Relogin login;
  private final Endpoint endpoint;
  private final ClientOptions options;
  private final long timeout;
  private volatile Session current;

  SessionKeeper(Endpoint endpoint, ClientOptions options) {
    this.endpoint = endpoint;
    this.options = options;
    this.timeout = options.connectTimeout().toNanos();
    this.login = new Relogin(endpoint);
  }

  /** Forgets the login, and ends the session in which it may still be valid. */
  void forget() {
    lock.lock();
    try {
      login.remember(null);
      if (current != null) {
        current.end();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Opens a link; throws HsmException if the daemon refuses it or the login, and IOException
   * without a connection.
   */
  Link open(long deadline) throws IOException {
    if (SoftwareOnlyThreads.isMarked()) {
      throw new HsmException(
          ReturnCodes.DEVICE_REMOVED,
          "This thread is making a connection with " + endpoint + ", and cannot use it yet.");
    }

    Interrupts interrupts = new Interrupts();
    // An interrupt would close the files that are read to start a daemon.
    interrupts.defer();
    try {
      return SoftwareOnlyThreads.runMarked(
          () -> endpoint.tryInOrder(place -> openAt(place, deadline)));
    } catch (RefusedHello e) {
      throw e.refusal;
    } catch (IOException e) {
      if (e.getCause() instanceof RefusedHello last) {
        throw new HsmException(last.refusal.code(), e.getMessage());
      }
      throw e;
    } finally {
      interrupts.restore();
    }
  }

  private Link openAt(Endpoint place, long deadline) throws IOException {
    Link link = connect(place, deadline);
    try {
      return attachOrClose(place, link, deadline);
    } catch (EOFException | SocketException e) {
      // The daemon stopped right after accepting the connection. The next connection finds or
      // starts another one.
      return attachOrClose(place, connect(place, deadline), deadline);
    }
  }

  private Link connect(Endpoint place, long deadline) throws IOException {
    long left = Math.max(deadline - System.nanoTime(), 1_000_000);
    return new Link(place.connect(Duration.ofNanos(Math.min(timeout, left))));
  }

  private Link attachOrClose(Endpoint place, Link link, long deadline) throws IOException {
    long soon = System.nanoTime() + timeout;
    try {
      attach(place, link, soon - deadline < 0 ? soon : deadline);
      return link;
    } catch (IOException | RuntimeException | Error e) {
      link.close();
      throw e;
    }
  }

  private void attach(Endpoint place, Link link, long deadline) throws IOException {
    Session known = current;
    if (tryJoin(place, link, known, deadline)) {
      return;
    }
    lock.lock();
    try {
      // Another thread may have opened a new session meanwhile.
      if (current == known || !tryJoin(place, link, current, deadline)) {
        renew(place, link, deadline);
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean tryJoin(Endpoint place, Link link, Session session, long deadline)
      throws IOException {
    if (session == null || session.hasEnded()) {
      return false;
    }
    try {
      session.join(place, link, deadline);
      return true;
    } catch (HsmException e) {
      if (e.code() == ReturnCodes.SESSION_HANDLE_INVALID) {
        session.end();
        return false;
      }
      throw e;
    }
  }

  private void renew(Endpoint place, Link link, long deadline) throws IOException {
    try {
      Session.open(place, link, options, deadline);
    } catch (HsmException e) {
      throw new RefusedHello(e);
    }
    login.repeatOn(link, deadline);
    current = link.session();
  }

  /** This server refused to open a session; another one may accept. */
  private static final class RefusedHello extends IOException {

    private static final long serialVersionUID = 1L;

    private final transient HsmException refusal;

    RefusedHello(HsmException refusal) {
      super(refusal.getMessage(), refusal);
      this.refusal = refusal;
    }
  }
}
