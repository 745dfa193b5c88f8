package io.hsmbridge.finding;

import io.hsmbridge.caller.CallSite;

/**
 * A note or a failed call. Neither changes the verdict, so a notice is not worth a new connection.
 *
 * @param name of the finding, or of the call
 * @param detail of the finding, or the class of the exception
 */
public record Notice(boolean isFailure, String name, String detail, String place) {

  /** Returns a finding whose effect is a note, at the caller's place. */
  public static Notice note(String finding, String detail) {
    return new Notice(false, finding, detail, CallSite.current().place());
  }

  /** Returns the failure of a call such as {@code Cipher.doFinal}, at the caller's place. */
  public static Notice failure(String call, Exception exception) {
    return new Notice(true, call, exception.getClass().getSimpleName(), CallSite.current().place());
  }
}
