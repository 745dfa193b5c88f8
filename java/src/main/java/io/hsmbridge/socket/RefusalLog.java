package io.hsmbridge.socket;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.engine.ReturnCodes;
import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.logging.Level;

/**
 * Logs refusals under the name of the call that the program made, such as {@code Signature.sign}.
 */
final class RefusalLog {

  private static final List<String> API =
      List.of("java.security.", "javax.crypto.", "com.amazonaws.cloudhsm.");

  private RefusalLog() {}

  static void log(Method method, HsmException refusal) {
    // A signature that does not match is a result.
    if (refusal.code() == ReturnCodes.SIGNATURE_INVALID) {
      return;
    }
    // A refused export makes getEncoded() return null, which Tomcat and the JDK take as an answer.
    Level level = method == Method.EXPORT ? Level.WARNING : Level.SEVERE;
    Log.LOGGER.log(
        level, "%s: 0x%08x %s".formatted(programCall(method), refusal.code(), textOf(refusal)));
  }

  /** A test that is judged gets the remedy with its failure. */
  private static String textOf(HsmException refusal) {
    String message = refusal.getMessage();
    return RunningTests.areChecked() ? RefusalTexts.withoutStrictMode(message) : message;
  }

  /** Returns the outermost call of the provider or the JCA that led here. */
  private static String programCall(Method method) {
    List<StackFrame> frames =
        StackWalker.getInstance().walk(all -> all.takeWhile(RefusalLog::isOurs).toList());
    StackFrame last = frames.get(frames.size() - 1);
    String owner = last.getClassName();
    boolean isApi = API.stream().anyMatch(owner::startsWith);
    return isApi
        ? owner.substring(owner.lastIndexOf('.') + 1) + "." + last.getMethodName()
        : method.toString();
  }

  private static boolean isOurs(StackFrame frame) {
    String owner = frame.getClassName();
    return owner.startsWith("io.hsmbridge.") || API.stream().anyMatch(owner::startsWith);
  }
}
