package io.hsmbridge.testing;

/** What goes wrong in {@link TemporaryHsm#drill}. */
public enum Drill {
  /** Each HSM in turn cannot be reached, and comes back. */
  LOSE_HSM,
  /** Each HSM in turn cannot be reached, and a new one at another address takes its place. */
  REPLACE_HSM,
  /** The HSMs refuse an operation once more often than AWS's client tries it again. */
  THROTTLE,
  /** The HSMs refuse all logins, as if the password were wrong. */
  REFUSE_LOGIN;

  /** One call of the tested program. */
  @FunctionalInterface
  public interface Program {
    /** Uses the HSM. */
    void call() throws Exception;
  }
}
