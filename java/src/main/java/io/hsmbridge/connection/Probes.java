package io.hsmbridge.connection;

import io.hsmbridge.engine.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A program's requests for algorithms that AWS lacks, as long as it has not used them.
 *
 * <p>Such a request is recorded at once, because the program may die of the refusal. A refused
 * request is withdrawn if the program goes on with another algorithm of the same family: then it
 * works with AWS too. A <i>family</i> names the algorithms that can replace each other; for
 * signatures it is the algorithm of their keys.
 *
 * <p>If nobody has refused the request, nobody has seen what the program does without the
 * algorithm. The record becomes a doubt if the program goes on with another one, or has only tested
 * for it, in a method that returns yes or no.
 */
public final class Probes {

  /** Further different requests stay in the report. */
  private static final int MAX_OPEN = 256;

  /** The arguments with which a use was recorded, and the part of the program that caused it. */
  private record Probe(
      String family,
      String name,
      String detail,
      String place,
      CallSite.Origin origin,
      boolean wasRefused) {

    boolean isFor(String otherName, String otherDetail) {
      return name.equals(otherName) && detail.equals(otherDetail);
    }
  }

  private final Connection connection;

  /**
   * How often each request was recorded. Any thread may withdraw it, so it is added only after it
   * is recorded.
   */
  private final Map<Probe, Long> open = new ConcurrentHashMap<>();

  Probes(Connection connection) {
    this.connection = connection;
  }

  /**
   * Records a request as {@link Connection#recordFinding} does. Call {@link #used} when the
   * algorithm gets a key.
   */
  public <E extends Exception> void asked(
      String family, String name, String detail, Function<HsmException, E> exception) throws E {
    if (!connection.isNewFinding(name, detail)) {
      return;
    }
    CallSite site = CallSite.current();
    try {
      if (connection.recordFinding(name, detail, site::place, refusal -> refusal)) {
        add(new Probe(family, name, detail, site.place(), site.origin(), false));
      }
    } catch (HsmException refusal) {
      add(new Probe(family, name, detail, site.place(), site.origin(), true));
      throw exception.apply(refusal);
    }
  }

  /**
   * Returns whether the strict mode refuses a name that the program only looks up. Only a refusal
   * is recorded.
   */
  public boolean refusesLookUp(String family, String name, String detail) {
    if (!isStrict()) {
      return false;
    }
    CallSite site = CallSite.current();
    Probe probe = new Probe(family, name, detail, site.place(), site.origin(), true);
    try {
      if (connection.recordFinding(name, detail, probe::place, refusal -> refusal)
          && withdraw(probe, 1)) {
        connection.forgetFinding(name, detail);
      }
      return false;
    } catch (HsmException refusal) {
      add(probe);
      return true;
    }
  }

  /** Notes a use that the engine has recorded and refused by itself. */
  public void refused(String family, String name) {
    add(new Probe(family, name, "", "", CallSite.current().origin(), true));
  }

  /** Returns whether a request can still be withdrawn. */
  public boolean isOpen(String name, String detail) {
    return open.keySet().stream().anyMatch(probe -> probe.isFor(name, detail));
  }

  /**
   * Keeps a request in the report, or records it again if it was withdrawn. A test for it becomes a
   * doubt.
   */
  public void used(String name, String detail) {
    for (Probe probe : open.keySet()) {
      if (probe.isFor(name, detail)) {
        long times = close(probe);
        if (wasTest(probe) && withdraw(probe, times)) {
          doubt(probe);
        }
      }
    }
    connection.recordFinding(name, detail);
  }

  /**
   * Settles the requests that the caller has replaced with an algorithm of this family. Never
   * fails.
   */
  public void usedAnother(String family) {
    if (!open.isEmpty()) {
      settle(probe -> probe.family().equals(family));
    }
  }

  /**
   * As {@link #usedAnother}, for a name that is an addition too: it may be the one that another
   * thread has got.
   */
  public void usedAnotherFinding(String family) {
    if (!open.isEmpty()) {
      settle(probe -> probe.wasRefused() && probe.family().equals(family));
    }
  }

  private void settle(Predicate<Probe> isRelated) {
    List<Probe> related = open.keySet().stream().filter(isRelated).toList();
    if (related.isEmpty()) {
      return;
    }

    CallSite.Origin origin = CallSite.current().origin();
    for (Probe probe : related) {
      if (origin.continues(probe.origin())
          && withdraw(probe, close(probe))
          && !probe.wasRefused()) {
        connection.forgetFinding(probe.name(), probe.detail());
        doubt(probe);
      }
    }
  }

  /** Leaves the open requests in the report for good. */
  void forget() {
    open.clear();
  }

  private void add(Probe probe) {
    if (open.size() < MAX_OPEN || open.containsKey(probe)) {
      open.merge(probe, 1L, Long::sum);
    }
  }

  /** Returns how often a request was recorded; 0 if another thread has closed it first. */
  private long close(Probe probe) {
    Long times = open.remove(probe);
    return times == null ? 0 : times;
  }

  private void doubt(Probe probe) {
    connection.recordFinding(
        "tested-algorithm", probe.detail(), probe::place, ExceptionMapping::unchecked);
  }

  private boolean isStrict() {
    try {
      return !connection.engine().strictness().equals("false");
    } catch (HsmException e) {
      return false; // an older daemon lacks the method; other failures are left to the operation
      // that needs the HSM
    }
  }

  /** Returns whether the method that made a request has ended, and has answered only yes or no. */
  private static boolean wasTest(Probe probe) {
    return probe.origin().returnsBoolean() && !CallSite.current().isWithin(probe.origin().caller());
  }

  /** Takes a request out of the report, and returns whether there was one and that has worked. */
  private boolean withdraw(Probe probe, long times) {
    try {
      for (long done = 0; done < times; done++) {
        connection.engine().withdrawAddition(probe.name(), probe.detail(), probe.place());
      }
      return times > 0;
    } catch (HsmException e) {
      return false; // an older daemon lacks the method, so the use stays in its report
    }
  }
}
