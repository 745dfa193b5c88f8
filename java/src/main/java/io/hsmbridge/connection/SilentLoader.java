package io.hsmbridge.connection;

import java.lang.StackWalker.StackFrame;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Explains why no provider could be made to users of {@code java.security} and of keytool's {@code -providerclass}: the
 * JDK drops the reason and says only that there is no such provider.
 */
public final class SilentLoader {

  private static final Logger LOGGER = Logger.getLogger("io.hsmbridge.connection");

  /** The JDK tries again and again, and fails each time for the same reason. */
  private static final AtomicReference<String> SAID = new AtomicReference<>();

  private SilentLoader() {}

  /** Logs why no provider could be made, unless the caller sees the exception. */
  public static void explain(Exception reason) {
    String message = String.valueOf(reason.getMessage());
    if (isAtWork() && !message.equals(SAID.getAndSet(message))) {
      LOGGER.log(Level.SEVERE, "There is no provider CloudHSM: {0}", message);
    }
  }

  /** Tells whether the JDK makes a provider in this thread and would drop an exception. */
  public static boolean isAtWork() {
    return StackWalker.getInstance().walk(frames -> frames.anyMatch(SilentLoader::isSilent));
  }

  private static boolean isSilent(StackFrame frame) {
    return frame.getClassName().equals("sun.security.jca.ProviderConfig")
        || frame.getClassName().equals("sun.security.tools.KeyStoreUtil")
            && frame.getMethodName().equals("loadProviderByClass");
  }
}
