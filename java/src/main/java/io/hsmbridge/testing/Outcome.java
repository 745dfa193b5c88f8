package io.hsmbridge.testing;

import java.util.List;

/**
 * What a program did in a {@link Drill}: how many of its calls succeeded during the fault, all exceptions that it threw,
 * whether it worked again afterwards, how long its calls took until then, and how many logins were refused.
 */
public record Outcome(
    int calls, int succeeded, List<Exception> errors, boolean recovered, double seconds, int logins, String sentence) {

  /** Tells whether all calls returned. */
  public boolean survived() {
    return errors.isEmpty();
  }

  @Override
  public String toString() {
    return sentence;
  }
}
