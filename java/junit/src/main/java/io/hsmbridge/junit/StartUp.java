package io.hsmbridge.junit;

import java.util.Set;

/**
 * What is known about the findings of a Spring context's start-up.
 *
 * @param passes the strictest setting that it is known to pass
 * @param accepted the findings that were accepted, and so could have happened unseen
 * @param expected the same for expected refusals
 */
record StartUp(FailOn passes, Set<String> accepted, Set<String> expected) {

  /** Returns whether the start-up would pass in a class with these settings too. */
  boolean suits(Settings settings) {
    return passes.compareTo(settings.failOn()) <= 0
        && settings.accepted().keySet().containsAll(accepted)
        && settings.expected().keySet().containsAll(expected);
  }
}
