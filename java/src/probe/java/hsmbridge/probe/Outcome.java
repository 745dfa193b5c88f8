package hsmbridge.probe;

import java.util.Locale;

/** How a check has ended. The first two compare the cluster with hsmbridge's strict mode. */
enum Outcome {
  SAME,
  DIFFERENT,
  NOT_SETTLED,
  SKIPPED;

  String inJson() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String inText() {
    return inJson().replace('-', ' ');
  }
}
