package io.hsmbridge.engine;

/** The engine refuses an operation: a PKCS#11 return code, and a message that says why and what to do. */
public final class HsmException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final long code;

  /** Takes a {@code CKR_} number of {@link ReturnCodes}, and a message that never has a secret. */
  public HsmException(long code, String message) {
    super(message);
    this.code = code;
  }

  public long code() {
    return code;
  }
}
