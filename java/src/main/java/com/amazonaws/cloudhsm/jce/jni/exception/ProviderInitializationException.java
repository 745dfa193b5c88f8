package com.amazonaws.cloudhsm.jce.jni.exception;

/** The provider cannot be created, because no HSM can be reached or opened. */
public final class ProviderInitializationException extends Exception {

  private static final long serialVersionUID = 1L;

  public ProviderInitializationException(String message, Throwable cause) {
    super(message, cause);
  }
}
