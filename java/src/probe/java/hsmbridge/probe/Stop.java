package hsmbridge.probe;

/** The probe cannot begin. The message has the cause and the remedy. */
final class Stop extends Exception {

  private static final long serialVersionUID = 1L;

  Stop(String message) {
    super(message);
  }
}
