package io.hsmbridge.socket;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import java.util.concurrent.TimeUnit;

/**
 * A refused login that would be retried automatically. Each wrong password brings the account
 * closer to being locked, so the same one is sent only once more. Tries do not count while the
 * account is locked.
 */
final class RefusedLogin {

  private static final long PAUSE = TimeUnit.SECONDS.toNanos(30);
  private static final long PAUSE_WHILE_LOCKED = TimeUnit.SECONDS.toNanos(2);
  private static final int MAX_WRONG = 2;

  private final StoredLogin login;
  private final HsmException refusal;
  private final int wrong;
  private final long since = System.nanoTime();

  /** Records a refusal; {@code last} is the previous one, or null. */
  RefusedLogin(StoredLogin login, HsmException refusal, RefusedLogin last) {
    this.login = login;
    this.refusal = refusal;
    int before = last != null && last.login.equals(login) ? last.wrong : 0;
    this.wrong = isLocked() ? before : before + 1;
  }

  /** Returns whether a refusal is about the user's name, password or account. */
  static boolean isAboutCredentials(HsmException e) {
    return e.code() == ReturnCodes.PIN_INCORRECT || e.code() == ReturnCodes.PIN_LOCKED;
  }

  private boolean isLocked() {
    return refusal.code() == ReturnCodes.PIN_LOCKED;
  }

  /** Returns whether a login may be tried now. */
  boolean allows(StoredLogin next) {
    if (!login.equals(next)) {
      return true;
    }
    long passed = System.nanoTime() - since;
    return isLocked() ? passed >= PAUSE_WHILE_LOCKED : wrong < MAX_WRONG && passed >= PAUSE;
  }

  /** Returns the exception for operations that fail without another try. */
  HsmException asException() {
    return new HsmException(
        refusal.code(),
        refusal.getMessage()
            + " After a new connection, HSM_USER and HSM_PASSWORD no longer log in. "
            + (isLocked()
                ? "The login is tried again: unlock the account."
                : "Set the system properties of these names to the current values, or restart the program."));
  }
}
