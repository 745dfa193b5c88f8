package io.hsmbridge.socket;

import io.hsmbridge.caller.Calls;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.engine.ReturnCodes;
import java.util.logging.Level;

/**
 * Logs refusals under the name of the call that the program made, such as {@code Signature.sign}.
 */
final class RefusalLog {

  private RefusalLog() {}

  static void log(Method method, HsmException refusal, boolean withRemedy) {
    // A signature that does not match is a result.
    if (refusal.code() == ReturnCodes.SIGNATURE_INVALID) {
      return;
    }
    // A refused export makes getEncoded() return null, which Tomcat and the JDK take as an answer.
    Level level = method == Method.EXPORT ? Level.WARNING : Level.SEVERE;
    String call = Calls.ofApi().orElse(method.toString());
    String message = refusal.getMessage();
    String text = withRemedy ? message : RefusalTexts.withoutStrictMode(message);
    Log.LOGGER.log(level, "%s: 0x%08x %s".formatted(call, refusal.code(), text));
  }
}
