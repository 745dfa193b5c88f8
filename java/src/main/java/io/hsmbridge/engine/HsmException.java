package io.hsmbridge.engine;

/** A refusal by the engine: a PKCS#11 return code, and a message with the reason and the remedy. */
public final class HsmException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final long code;

  /** The code is one of {@link ReturnCodes}. The message must not contain a secret. */
  public HsmException(long code, String message) {
    super(message);
    this.code = code;
  }

  private HsmException(String message, HsmException cause) {
    super(message, cause);
    this.code = cause.code;
  }

  /** Returns the same refusal with more text at the end of its message. */
  public HsmException withAdvice(String advice) {
    return new HsmException(getMessage() + advice, this);
  }

  public long code() {
    return code;
  }

  /** Returns whether the key of the operation does not exist, or no longer. */
  public boolean isMissingKey() {
    return code == ReturnCodes.OBJECT_HANDLE_INVALID || code == ReturnCodes.KEY_HANDLE_INVALID;
  }
}
