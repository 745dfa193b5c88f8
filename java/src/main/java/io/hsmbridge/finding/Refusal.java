package io.hsmbridge.finding;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

/**
 * What an exception of the provider means for the report. It is recorded when the exception leaves
 * the provider.
 *
 * <p>Each new exception goes through one of these methods, which note a decision for it and return
 * it unchanged, or has a cause, whose decision it passes on. {@code test_decisions.py} fails for
 * any other. A caller that knows more may decide again.
 *
 * @param finding a row of docs/reference/findings.md
 * @param detail such as the name of an algorithm; never a label or a secret
 * @param isNote whether the finding is a note, which leaves the verdict as it is
 */
public record Refusal(String finding, String detail, Work work, boolean isNote) {

  /** JCA dictates the classes of the exceptions, so they have no field for this. */
  private static final Map<Throwable, Refusal> DECIDED =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * Says that a rule of CloudHSM refuses the call. It counts unless the program does the work in
   * another way.
   */
  public static <E extends Exception> E attach(
      String finding, String detail, Work work, E exception) {
    DECIDED.put(exception, new Refusal(finding, detail, work, false));
    return exception;
  }

  /**
   * Says the same in code that serves several kinds of work. Its caller must add the work with
   * {@link #during}, or decide again.
   */
  public static <E extends Exception> E attach(String finding, String detail, E exception) {
    return attach(finding, detail, Work.NONE, exception);
  }

  /** Says which work an exception has stopped, if it or a cause is a refusal. */
  public static <E extends Exception> E during(Work work, E exception) {
    take(exception)
        .map(refusal -> new Refusal(refusal.finding, refusal.detail, work, refusal.isNote))
        .ifPresent(refusal -> DECIDED.put(exception, refusal));
    return exception;
  }

  /** Says that the refusal is a note, because correct programs meet it too, and go on. */
  public static <E extends Exception> E noted(String finding, String detail, E exception) {
    DECIDED.put(exception, new Refusal(finding, detail, Work.NONE, true));
    return exception;
  }

  /** Says that other providers may take the call, and that AWS's answer is not known. */
  public static <E extends Exception> E ofThisProvider(String detail, E exception) {
    return noted("provider-rule", detail, exception);
  }

  /** Says that any provider would refuse the call, so that it is no finding. */
  public static <E extends Exception> E ofAnyProvider(E exception) {
    DECIDED.remove(exception);
    return exception;
  }

  /**
   * Says that the exception answers JCA's search for a service. {@code getService} has recorded any
   * finding.
   */
  public static <E extends Exception> E ofLookUp(E exception) {
    return ofAnyProvider(exception);
  }

  /** Says that no rule is involved: the JVM, a file or the connection does not work. */
  public static <E extends Exception> E malfunction(E exception) {
    return ofAnyProvider(exception);
  }

  /** Returns the finding of an exception or of its nearest cause that has one, only once. */
  public static Optional<Refusal> take(Exception exception) {
    // The causes of a program's own exception may form a circle.
    List<Throwable> seen = new ArrayList<>();
    for (Throwable each = exception; each != null && !seen.contains(each); each = each.getCause()) {
      Refusal refusal = DECIDED.remove(each);
      if (refusal != null) {
        return Optional.of(refusal);
      }
      seen.add(each);
    }
    return Optional.empty();
  }
}
