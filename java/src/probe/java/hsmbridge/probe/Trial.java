package hsmbridge.probe;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The calls that a check is about. */
@FunctionalInterface
public interface Trial {

  /** Makes the calls, and returns what they show. That must not be a label or a key's value. */
  Object run() throws Exception;

  /** Calls that either work or throw. */
  @FunctionalInterface
  interface Calls {
    void run() throws Exception;
  }

  /** Returns a trial whose value is {@code works}. */
  static Trial of(Calls calls) {
    return () -> {
      calls.run();
      return "works";
    };
  }

  /**
   * Returns a trial of all the ways in which a program causes one finding, by their names. It is
   * settled only if all of them work, or all throw.
   */
  static Trial ofAll(Map<String, Calls> ways) {
    return of(
        () -> {
          List<String> working = new ArrayList<>();
          List<Exception> refusals = new ArrayList<>();
          for (Map.Entry<String, Calls> way : new TreeMap<>(ways).entrySet()) {
            try {
              way.getValue().run();
              working.add(way.getKey());
            } catch (Exception e) {
              NotSettled.requireRefusal(e);
              refusals.add(e);
            }
          }

          if (working.isEmpty()) {
            throw refusals.get(0);
          }
          if (!refusals.isEmpty()) {
            throw new NotSettled(
                "of " + ways.size() + " ways, only these work: " + String.join(", ", working));
          }
        });
  }

  /** Throws an exception with the failure unless a call has had the right result. */
  static void require(boolean isRight, String failure) {
    if (!isRight) {
      throw new IllegalStateException(failure);
    }
  }
}
