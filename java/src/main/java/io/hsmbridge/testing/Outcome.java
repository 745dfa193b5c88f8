package io.hsmbridge.testing;

import java.time.Duration;
import java.util.List;

/**
 * What a program did in a {@link Drill}.
 *
 * @param calls how often it was called during the fault
 * @param succeeded how many of those calls returned
 * @param errors the exceptions that it threw, during the fault and after it
 * @param recovered whether it worked again afterwards
 * @param time how long its calls took, from the fault until it worked again
 * @param logins how many logins were refused in {@link Drill#REFUSE_LOGIN}
 * @param sentence all this in words
 */
public record Outcome(
    long calls, long succeeded, List<Exception> errors, boolean recovered, Duration time, long logins, String sentence) {

  /**
   * Tells whether the program hid the fault from its callers.
   *
   * @return whether all calls returned
   */
  public boolean survived() {
    return errors.isEmpty();
  }

  @Override
  public String toString() {
    return sentence;
  }
}
