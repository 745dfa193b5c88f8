package io.hsmbridge.testing;

import java.util.List;

/**
 * The result of a {@link Drill}.
 *
 * @param calls the number of calls during the fault
 * @param succeeded how many of them returned
 * @param errors the exceptions of all calls that failed
 * @param recovered whether the program worked again after the fault; for {@link
 *     Drill#REFUSE_LOGIN}, whether it paused or gave up before its account was locked
 * @param seconds the time of all calls and pauses until then
 * @param logins the number of refused logins
 * @param sentence all of this in words, for the message of an assertion
 */
public record Outcome(
    int calls,
    int succeeded,
    List<Exception> errors,
    boolean recovered,
    double seconds,
    int logins,
    String sentence) {

  /**
   * Returns whether the program hid the fault.
   *
   * @return true if all calls succeeded
   */
  public boolean survived() {
    return errors.isEmpty();
  }

  @Override
  public String toString() {
    return sentence;
  }
}
