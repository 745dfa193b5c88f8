package io.hsmbridge.socket;

import io.hsmbridge.caller.Calls;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.engine.ReturnCodes;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;

/**
 * Logs refusals under the name of the call that the program made, such as {@code Signature.sign}.
 */
final class RefusalLog {

  private final AtomicBoolean hasRefusedExport = new AtomicBoolean();

  void log(Method method, HsmException refusal, boolean withRemedy) {
    // A signature that does not match is a result.
    if (refusal.code() == ReturnCodes.SIGNATURE_INVALID) {
      return;
    }
    Level level = method == Method.EXPORT ? levelOfExport() : Level.SEVERE;
    String call = Calls.ofApi().orElse(method.toString());
    String message = refusal.getMessage();
    String text = withRemedy ? message : RefusalTexts.withoutStrictMode(message);
    Log.LOGGER.log(level, "%s: 0x%08x %s".formatted(call, refusal.code(), text));
  }

  /**
   * A refused export makes {@code getEncoded()} return null. Some libraries take that as an answer,
   * and ask again and again, so only the first one is a warning.
   */
  private Level levelOfExport() {
    return hasRefusedExport.getAndSet(true) ? Level.FINE : Level.WARNING;
  }
}
