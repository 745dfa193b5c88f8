package hsmbridge.probe;

import javax.security.auth.login.LoginException;

/** A trial has shown nothing about the cluster's rules. */
final class NotSettled extends Exception {

  private static final long serialVersionUID = 1L;

  // AWS's texts for a cluster or a client with too much to do (user guide,
  // "troubleshoot-hsm-throttling"
  // and "ki-jce-sdk"), and for a lost connection (issue 62 of
  // aws-samples/aws-cloudhsm-jce-examples).
  private static final String BUSY = "(?s).*(could not queue the request|too many operations).*";
  private static final String DISCONNECTED = "connection was lost";

  /** The reason without a provider's messages, as in {@link Answer#seen}. */
  final String seen;

  NotSettled(String reason) {
    super(reason);
    seen = reason;
  }

  NotSettled(String reason, Throwable thrown) {
    super(reason + ": " + Texts.of(thrown));
    seen = reason + ": " + Texts.classesOf(thrown);
  }

  /** Throws unless an exception may be the answer of a rule. */
  static void requireRefusal(Throwable thrown) throws NotSettled {
    if (thrown instanceof NotSettled unsettled) {
      throw unsettled;
    }

    String text = Texts.of(thrown);
    boolean isOfSetUp = thrown instanceof Error || thrown instanceof LoginException;
    if (isOfSetUp || isBusy(text) || isDisconnected(text)) {
      throw new NotSettled("the set-up has failed", thrown);
    }
  }

  static boolean isDisconnected(String text) {
    return text.contains(DISCONNECTED);
  }

  static boolean isBusy(String text) {
    return text.matches(BUSY);
  }
}
