package io.hsmbridge.run;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.RefusalTexts;
import java.util.ArrayList;
import java.util.List;

/**
 * Stands for an exception below a finding, with its class and its stack trace. It leaves out the
 * strict mode's explanation, which each exception of the chain would repeat.
 */
final class ShortCause extends Exception {

  private static final long serialVersionUID = 1L;

  private ShortCause(Throwable original, Throwable cause) {
    super(RefusalTexts.withoutStrictMode(original.toString()), cause);
    setStackTrace(original.getStackTrace());
    List.of(original.getSuppressed()).forEach(this::addSuppressed);
  }

  /** Returns an exception or null as it is, unless the strict mode has caused it. */
  static Throwable of(Throwable thrown) {
    List<Throwable> chain = chainOf(thrown);
    if (chain.stream()
        .map(Throwable::toString)
        .allMatch(text -> RefusalTexts.withoutStrictMode(text).equals(text))) {
      return thrown;
    }

    Throwable shortened = null;
    for (int at = chain.size() - 1; at >= 0; at--) {
      if (!(chain.get(at) instanceof HsmException)) {
        shortened = new ShortCause(chain.get(at), shortened);
      }
    }
    return shortened;
  }

  /** Returns an exception and its causes, which may form a circle. */
  static List<Throwable> chainOf(Throwable thrown) {
    List<Throwable> chain = new ArrayList<>();
    for (Throwable each = thrown; each != null && !chain.contains(each); each = each.getCause()) {
      chain.add(each);
    }
    return chain;
  }

  @Override
  public String toString() {
    return getMessage();
  }
}
