package io.hsmbridge.testing;

/**
 * The fault of a {@link TestHsm#drill}.
 *
 * <p>The first three drills call your code once before the fault, at least three times during it,
 * and up to three times after it. No fault or locked account outlasts a drill, even one that is
 * killed.
 *
 * <p>A drill's <i>patience</i> is 30 seconds, unless you pass another. If one call takes that long,
 * the fault ends early, so that endless retries can finish.
 */
public enum Drill {
  /**
   * Each HSM in turn cannot be reached, and comes back. Operations with persistent keys move to
   * another HSM. With such keys, losing one of only two HSMs is the finding {@code
   * key-lost-its-copy}.
   *
   * <p>Session keys are lost with their HSM, also in the middle of a call. For each use of a
   * session key, up to 50, the drill makes a call whose session keys end just before that use. To
   * survive, catch the exception, and generate or unwrap the key again.
   */
  LOSE_HSM,
  /** As {@link #LOSE_HSM}, but a new HSM at another address takes the place of each. */
  REPLACE_HSM,
  /**
   * The HSMs refuse each operation of the call in turn, once more than AWS's client retries.
   *
   * <p>The drill makes a call for each operation of each thread, up to 50 of one kind. It knows
   * operations by their order, so it can miss one if threads change their order between calls.
   *
   * <p>Let your call check its result. A failed {@code sign} or {@code doFinal} drops the data of
   * {@code update}, so a retry must pass the data again.
   */
  THROTTLE,
  /**
   * The HSMs refuse all logins, as if the password were wrong, until the program pauses. The drill
   * asks one question: could this program lock its account? Five refusals do that, in one call or
   * in several, and on any thread or in any process. Give it a program that has not logged in yet.
   *
   * <p>The program has {@link Outcome#recovered} if it pauses or gives up before its fifth login. A
   * pause is 3 seconds, a tenth of the patience, without a login to that account. It may be inside
   * a call, and time that the program spends on other work counts too. For shorter pauses, pass
   * <i>less</i> patience. A program with long pauses and no limit on its tries passes, although a
   * longer fault would lock its account. More patience shows that.
   *
   * <p>After the pause, the drill waits up to the patience for a call to succeed, so that the test
   * can go on to use the program. That changes the outcome's sentence, and not the verdict.
   *
   * <p>The drill waits 3 seconds for the first login, or 30 if calls fail meanwhile. More patience
   * lengthens both.
   */
  REFUSE_LOGIN,
  /**
   * All session keys end before each call, as in a deployment. The call starts the program again,
   * and reads older data: {@code () -> Vault.start().decrypt(stored)}. It may create and register a
   * provider, and log in.
   *
   * <p>The drill makes three calls, and destroys the test's own session keys too. No process ends,
   * so logins, providers and static fields stay. A PKCS#11 library stays initialised.
   *
   * <p>A call that decrypts only what it has just encrypted cannot show a lost key. Compare the
   * result too: with a wrong key, AES-CTR returns other bytes without an exception.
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
