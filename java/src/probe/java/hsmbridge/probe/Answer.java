package hsmbridge.probe;

/**
 * What a check has shown.
 *
 * @param text the trial's value or exception, or the reason why there is neither; for the terminal
 * @param seen the same without messages, which may have labels and addresses; for the file
 */
record Answer(NamedCheck check, Kind kind, String text, String seen) {

  enum Kind {
    VALUE,
    REFUSAL,
    NOT_SETTLED,
    SKIPPED
  }

  static Answer value(NamedCheck check, Object value) {
    return new Answer(check, Kind.VALUE, String.valueOf(value), String.valueOf(value));
  }

  static Answer refusal(NamedCheck check, Throwable thrown) {
    return new Answer(check, Kind.REFUSAL, Texts.of(thrown), Texts.classesOf(thrown));
  }

  static Answer notSettled(NamedCheck check, NotSettled reason) {
    return new Answer(check, Kind.NOT_SETTLED, reason.getMessage(), reason.seen);
  }

  static Answer skipped(NamedCheck check, String reason) {
    return new Answer(check, Kind.SKIPPED, reason, reason);
  }

  boolean isSettled() {
    return kind == Kind.VALUE || kind == Kind.REFUSAL;
  }

  Outcome outcome(Mode mode) {
    if (!isSettled()) {
      return kind == Kind.SKIPPED ? Outcome.SKIPPED : Outcome.NOT_SETTLED;
    }
    return Texts.matches(mode.expected(check.fact()), text) ? Outcome.SAME : Outcome.DIFFERENT;
  }
}
