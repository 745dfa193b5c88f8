package hsmbridge.probe;

/** A control has found that its check does not apply to this client. */
public final class Skipped extends Exception {

  private static final long serialVersionUID = 1L;

  public Skipped(String reason) {
    super(reason);
  }
}
