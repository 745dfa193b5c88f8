package io.hsmbridge.connection;

import io.hsmbridge.engine.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/**
 * A program's requests for algorithms that AWS lacks, as long as it has not used them.
 *
 * <p>Such a request is recorded at once, because the program may die of the refusal. It is withdrawn if the program
 * goes on with another algorithm of the same type, such as {@code Signature}: then it works with AWS too.
 *
 * <p>A program may also test for the algorithm, in a method that returns only yes or no, and use it afterwards. Nobody
 * has seen what it does without it, so the record becomes a doubt.
 */
public final class Probes {

  /** Further requests stay in the report. */
  private static final int MAX_OPEN = 256;

  /** The arguments with which a use was recorded, and the part of the program that caused it. */
  private record Probe(String type, String name, String detail, String place, CallSite.Origin origin) {

    boolean isFor(String otherName, String otherDetail) {
      return name.equals(otherName) && detail.equals(otherDetail);
    }
  }

  private final Connection connection;
  private final Queue<Probe> open = new ConcurrentLinkedQueue<>();

  Probes(Connection connection) {
    this.connection = connection;
  }

  /** Records a request as {@link Connection#useAddition} does. Call {@link #used} when the algorithm gets a key. */
  public <E extends Exception> void asked(String type, String name, String detail, Function<HsmException, E> exception)
      throws E {
    if (connection.isNewAddition(name, detail)) {
      CallSite site = CallSite.current();
      add(new Probe(type, name, detail, site.place(), site.origin()));
      connection.useAddition(name, detail, site::place, exception);
    }
  }

  /** Notes a use that the engine has recorded and refused by itself. */
  public void refused(String type, String name) {
    add(new Probe(type, name, "", "", CallSite.current().origin()));
  }

  /** Returns whether a request can still be withdrawn. */
  public boolean isOpen(String name, String detail) {
    return open.stream().anyMatch(probe -> probe.isFor(name, detail));
  }

  /** Keeps a request in the report, or records it again if it was withdrawn. A test for it becomes a doubt. */
  public void used(String name, String detail) {
    for (Probe probe : open) {
      if (probe.isFor(name, detail) && open.remove(probe) && wasTest(probe) && withdraw(probe)) {
        connection.useAddition("tested-algorithm", detail, probe::place, ExceptionMapping::unchecked);
      }
    }
    connection.useAddition(name, detail);
  }

  /** Withdraws the requests that the caller has replaced with an algorithm of this type. Never fails. */
  public void usedAnother(String type) {
    if (open.isEmpty()) {
      return;
    }
    CallSite.Origin origin = CallSite.current().origin();
    for (Probe probe : open) {
      boolean isReplaced = probe.type().equals(type) && origin.continues(probe.origin());
      if (isReplaced && open.remove(probe) && withdraw(probe)) {
        connection.forgetAddition(probe.name(), probe.detail());
      }
    }
  }

  private void add(Probe probe) {
    if (open.size() < MAX_OPEN) {
      open.add(probe);
    }
  }

  /** Returns whether the method that made a request has ended, and has answered only yes or no. */
  private static boolean wasTest(Probe probe) {
    return probe.origin().returnsBoolean() && !CallSite.current().isWithin(probe.origin().caller());
  }

  /** Takes a request out of the report, and returns whether that has worked. */
  private boolean withdraw(Probe probe) {
    try {
      connection.engine().withdrawAddition(probe.name(), probe.detail(), probe.place());
      return true;
    } catch (HsmException e) {
      return false; // an older daemon lacks the method, so the use stays in its report
    }
  }
}
