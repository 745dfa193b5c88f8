package io.hsmbridge.finding;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.Calls;
import io.hsmbridge.caller.Place;
import java.util.Optional;

/**
 * A note, a failed call or a clue. None changes the verdict, so a notice is not worth a new
 * connection.
 *
 * @param name of the finding or the call, or the kind of the clue
 * @param detail of the finding, the class of the exception, or the clue's message
 */
public record Notice(Kind kind, String name, String detail, Place place) {

  /** What a notice is about. */
  public enum Kind {
    NOTE,
    FAILURE,
    CLUE
  }

  /** The engine keeps less, and a message may quote a long input. */
  private static final int MAX_MESSAGE = 2048;

  /** Returns a finding whose effect is a note, at the caller's place. */
  public static Notice note(String finding, String detail) {
    return here(Kind.NOTE, finding, detail);
  }

  /** Returns the failure of a call such as {@code Cipher.doFinal}, at the caller's place. */
  public static Notice failure(String call, Exception exception) {
    return here(Kind.FAILURE, call, exception.getClass().getSimpleName());
  }

  /** Returns a fact that may explain a later failure; the engine's {@code ClueKind} lists them. */
  public static Notice clue(String kind) {
    return here(Kind.CLUE, kind, "");
  }

  /**
   * Returns the message of a failed call, which a library may drop. That of another's exception may
   * have secrets, so it is left out, and so is one of ours that may quote it.
   */
  public static Optional<Notice> message(String call, Exception exception) {
    if (exception.getMessage() == null || !Calls.hasCreatedWithCauses(exception)) {
      return Optional.empty();
    }
    String text =
        call + ": " + exception.getClass().getSimpleName() + ": " + exception.getMessage();
    return Optional.of(
        here(Kind.CLUE, "message", text.substring(0, Math.min(text.length(), MAX_MESSAGE))));
  }

  private static Notice here(Kind kind, String name, String detail) {
    return new Notice(kind, name, detail, CallSite.current().place());
  }
}
