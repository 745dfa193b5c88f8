package io.hsmbridge.testing;

/** The fault of a {@link TestHsm#drill}. */
public enum Drill {
  /**
   * Each HSM in turn cannot be reached, and comes back. Session keys are lost with it, also in the
   * middle of a call.
   */
  LOSE_HSM,
  /** As {@link #LOSE_HSM}, but a new HSM at another address takes the place of each. */
  REPLACE_HSM,
  /** The HSMs refuse each operation of the call in turn, once more than AWS's client retries. */
  THROTTLE,
  /**
   * The HSMs refuse all logins, as if the password were wrong, until the program pauses. Five lock
   * the account.
   */
  REFUSE_LOGIN,
  /**
   * All session keys end before each call, as in a deployment. The call starts the program again,
   * and reads older data: {@code () -> Vault.start().decrypt(stored)}. It may create and register a
   * provider, and log in.
   */
  RESTART;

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
