package hsmbridge.probe;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The mode of a cluster. */
enum Mode {
  NON_FIPS,
  FIPS;

  /** Returns the mode with which more answers agree; the JCE has no call that tells it. */
  static Optional<Mode> of(List<Answer> answers) {
    long fips = answers.stream().filter(each -> each.outcome(FIPS) == Outcome.SAME).count();
    long nonFips = answers.stream().filter(each -> each.outcome(NON_FIPS) == Outcome.SAME).count();
    if (fips == nonFips) {
      return Optional.empty();
    }
    return Optional.of(fips > nonFips ? FIPS : NON_FIPS);
  }

  String expected(Fact fact) {
    return this == FIPS && !fact.inFips().isEmpty() ? fact.inFips() : fact.prints();
  }

  String inJson() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
