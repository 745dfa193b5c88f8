package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.MessageReader.Result;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.logging.Level;

/**
 * A session with a daemon, over one socket or several; see docs/development/protocol.md.
 * Connections that break are replaced, and the session is logged in again if the daemon has lost
 * it. An operation that changes nothing in the HSM is repeated if its connection breaks.
 *
 * <p>Interrupting a thread does not end its operation; its flag is set again at the end.
 */
public final class SocketEngine extends Engine {

  private static final long CLOSE_TIMEOUT = Duration.ofSeconds(1).toNanos();
  private static final long TELL_TIMEOUT = Duration.ofSeconds(2).toNanos();

  /** A repeatable operation's time is divided into this many tries. */
  private static final int TRIES = 4;

  private final Endpoint endpoint;
  private final long timeout;
  private final boolean retries;
  private final boolean logsRefusals;
  private final RefusalLog refusalLog = new RefusalLog();
  private final SessionKeeper sessions;
  private final LinkPool pool;
  private volatile String closeReason;
  private volatile BooleanSupplier omitsRemedies = () -> false;

  private SocketEngine(Endpoint endpoint, ClientOptions options) {
    this.endpoint = endpoint;
    this.timeout = options.requestTimeout().toNanos();
    this.retries = options.retry();
    // A tree has a log of its own, as AWS's client has. Other programs would get these lines on
    // their terminal.
    this.logsRefusals = options.rules().containsKey("component");
    this.sessions = new SessionKeeper(endpoint, options);
    this.pool = new LinkPool(sessions::open, options.maxConnections());
  }

  /**
   * Opens a session without a login. If no daemon answers, throws {@code DEVICE_REMOVED} with an
   * {@link IOException} as its cause.
   */
  public static SocketEngine open(Endpoint endpoint, ClientOptions options) {
    SocketEngine engine = new SocketEngine(endpoint, options);
    // Connecting and hello each have a connect timeout; an endpoint that first starts the daemon
    // takes longer.
    long longest = Math.max(engine.timeout, 2 * options.connectTimeout().toNanos());
    try {
      engine.pool.release(engine.pool.take(System.nanoTime() + longest));
      return engine;
    } catch (IOException e) {
      String message = "No daemon answers at " + endpoint + ": " + Quoting.reason(e) + ".";
      HsmException failure = new HsmException(ReturnCodes.DEVICE_REMOVED, message);
      failure.initCause(e);
      throw failure;
    }
  }

  /** Leaves the strict mode's remedies out of the log while a condition holds. */
  public void logRemediesUnless(BooleanSupplier condition) {
    omitsRemedies = condition;
  }

  @Override
  public void readLoginFrom(Consumer<BiConsumer<String, byte[]>> source) {
    sessions.login.readFrom(source);
  }

  @Override
  public void login(String user, byte[] password) {
    StoredLogin next = new StoredLogin(user, password);
    call(Method.LOGIN, answer -> rememberLogin(answer, next), user, next.password());
  }

  /** Ends the login. If the connection breaks meanwhile, ends the whole session. */
  @Override
  public void logout() {
    boolean wasLoggedIn = sessions.login.isLoggedIn();
    try {
      call(Method.LOGOUT, answer -> rememberLogin(answer, null));
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.DEVICE_REMOVED || !wasLoggedIn) {
        throw e;
      }
      sessions.forget();
      pool.closeIdle();
    }
  }

  private Void rememberLogin(MessageReader answer, StoredLogin login) throws IOException {
    answer.nil();
    sessions.login.remember(login);
    return null;
  }

  /** Ends the session, within a second even if the daemon does not answer. */
  @Override
  public void close() {
    Link last = pool.beginClose();
    try {
      if (last != null) {
        last.exchange(Method.CLOSE, MessageReader::nil, false, System.nanoTime() + CLOSE_TIMEOUT);
      }
    } catch (IOException | HsmException e) {
      // The session ends anyway, with its last link.
      Log.LOGGER.log(Level.FINE, "The session was not closed in order", e);
    }
    pool.close();
  }

  @Override
  public void close(String reason) {
    closeReason = reason;
    close();
  }

  @Override
  protected <T> T call(Method method, Result<T> result, Object... arguments) {
    try {
      return callWithRetries(method, result, arguments);
    } catch (HsmException e) {
      if (closeReason != null) {
        throw new HsmException(ReturnCodes.SESSION_CLOSED, closeReason);
      }
      if (logsRefusals) {
        refusalLog.log(method, e, !omitsRemedies.getAsBoolean());
      }
      throw e;
    }
  }

  /** Uses only an open link: a new one may log in again, and so use up a try of the password. */
  @Override
  protected void tellOnce(Method method, Object... arguments) {
    long deadline = System.nanoTime() + Math.min(timeout, TELL_TIMEOUT);
    Link link = pool.takeOpen(deadline);
    try {
      link.exchange(method, MessageReader::nil, sessions.login.isLoggedIn(), deadline, arguments);
      pool.release(link);
    } catch (HsmException e) {
      pool.release(link);
      throw e;
    } catch (IOException e) {
      replace(link, method, e instanceof SocketTimeoutException);
      throw connectionLost(method, false, e);
    } catch (RuntimeException | Error e) {
      replace(link, method, false);
      throw e;
    }
  }

  private <T> T callWithRetries(Method method, Result<T> result, Object... arguments) {
    long deadline = System.nanoTime() + timeout;
    RetryBackoff backoff = null;

    while (true) {
      Link link = null;
      HsmException failure;
      try {
        link = pool.take(deadline);
        T value = exchange(link, method, result, deadline, arguments);
        pool.release(link);
        return value;
      } catch (HsmException e) {
        boolean temporary = isTemporary(e, link);
        if (link != null) {
          pool.release(link);
        }
        if (!temporary) {
          throw e;
        }
        failure = e;
      } catch (IOException e) {
        boolean outcomeUnknown = link != null && link.wasSent() && !method.repeatable;
        if (link != null) {
          replace(link, method, e instanceof SocketTimeoutException);
        }
        failure = connectionLost(method, outcomeUnknown, e);
        if (outcomeUnknown) {
          throw failure;
        }
      } catch (RuntimeException | Error e) {
        if (link != null) {
          // It may be in the middle of a message.
          replace(link, method, false);
        }
        throw e;
      }

      if (backoff == null) {
        backoff = new RetryBackoff(deadline, failure.code() == ReturnCodes.DEVICE_BUSY);
      }
      if (!retries || pool.isClosed() || !backoff.awaitNextTry()) {
        throw failure;
      }
      Log.LOGGER.log(Level.INFO, "Trying once more: {0}", failure.getMessage());
    }
  }

  private <T> T exchange(
      Link link, Method method, Result<T> result, long deadline, Object... arguments)
      throws IOException {
    boolean loggedIn = sessions.login.isLoggedIn();
    if (!method.changesLogin()) {
      return link.exchange(method, result, loggedIn, deadlineOfTry(method, deadline), arguments);
    }

    // No other thread may open a new session meanwhile: it would log in as the previous user.
    sessions.lock.lock();
    try {
      if (link.session().hasEnded()) {
        throw new HsmException(ReturnCodes.SESSION_HANDLE_INVALID, "The session has ended.");
      }
      return link.exchange(method, result, loggedIn, deadline, arguments);
    } finally {
      sessions.lock.unlock();
    }
  }

  /** Leaves time for another try: if a router has dropped the connection, no answer ever comes. */
  private long deadlineOfTry(Method method, long deadline) {
    long part = System.nanoTime() + timeout / TRIES;
    return method.repeatable && retries && part - deadline < 0 ? part : deadline;
  }

  /** Returns whether a refusal is temporary: nothing was done, and the next try may succeed. */
  private static boolean isTemporary(HsmException e, Link link) {
    if (e.code() == ReturnCodes.SESSION_HANDLE_INVALID && link != null) {
      link.session().end();
      return true;
    }
    return e.code() == ReturnCodes.DEVICE_BUSY || e.code() == ReturnCodes.SESSION_COUNT;
  }

  private void replace(Link link, Method method, boolean timedOut) {
    boolean unknown = method.changesLogin() && link.wasSent();
    if (unknown) {
      // The session's login is unknown now.
      link.session().end();
      link.close();
    }
    pool.replace(link);
    if (unknown || timedOut) {
      pool.closeIdle();
    }
  }

  private HsmException connectionLost(Method method, boolean outcomeUnknown, IOException e) {
    if (pool.isClosed()) {
      return LinkPool.closedError();
    }

    String outcome =
        outcomeUnknown
            ? " It may have been carried out: check that before you do it again."
            : " It was not carried out, or changed nothing: do it again.";
    return new HsmException(
        ReturnCodes.DEVICE_REMOVED,
        method
            + " got no answer from "
            + endpoint
            + ": "
            + Quoting.reason(e)
            + "."
            + outcome
            + " The next operation connects again. "
            + endpoint.remedy(e));
  }
}
