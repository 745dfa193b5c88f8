package io.hsmbridge.testing;

/** The fault of a {@link TestHsm#drill}. */
public enum Drill {
  /** Each HSM in turn cannot be reached, and comes back. */
  LOSE_HSM,
  /** Each HSM in turn cannot be reached, and a new one at another address takes its place. */
  REPLACE_HSM,
  /** The HSMs refuse each operation of the call in turn, once more than AWS's client retries. */
  THROTTLE,
  /** The HSMs refuse all logins, as if the password were wrong. Five lock the account. */
  REFUSE_LOGIN;

  /** One call of the tested program. */
  @FunctionalInterface
  public interface Program {
    /**
     * Uses the HSM.
     *
     * @throws Exception if the call fails; the outcome lists it
     */
    void call() throws Exception;
  }
}
