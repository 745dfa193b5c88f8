package io.hsmbridge.runtime;

import java.io.IOException;

/** The class path has a runtime, but none for this computer. */
public final class UnfitRuntimeException extends IOException {

  private static final long serialVersionUID = 1;

  UnfitRuntimeException(String message) {
    super(message);
  }
}
