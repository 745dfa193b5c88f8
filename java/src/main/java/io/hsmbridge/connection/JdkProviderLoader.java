package io.hsmbridge.connection;

import java.lang.StackWalker.StackFrame;
import java.util.regex.Pattern;

/**
 * Detects that the JDK, and not the program, creates a provider. It does so for {@code
 * java.security}, for keytool's options, and whenever it searches the services of the class path.
 */
public final class JdkProviderLoader {

  /** The classes between a provider's constructor and the code that has called it. */
  private static final Pattern CONSTRUCTION =
      Pattern.compile(
          "io\\.hsmbridge\\.connection\\..*|com\\.amazonaws\\..*\\.CloudHsmProvider|java\\.lang\\..*");

  private JdkProviderLoader() {}

  /** Returns whether the JDK has called the constructor that is running in this thread. */
  public static boolean isCreator() {
    return isCreatorAsService() || isLoading();
  }

  /**
   * Returns whether the JDK has called the constructor because the jar declares a service. A
   * program's own service that creates a provider does not count.
   */
  static boolean isCreatorAsService() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .map(StackFrame::getClassName)
                    .dropWhile(CONSTRUCTION.asMatchPredicate())
                    .limit(1)
                    .anyMatch(caller -> caller.startsWith("java.util.ServiceLoader")));
  }

  /** Returns whether the JDK is loading any provider in this thread. */
  public static boolean isLoading() {
    return StackWalker.getInstance().walk(frames -> frames.anyMatch(JdkProviderLoader::isLoader));
  }

  private static boolean isLoader(StackFrame frame) {
    return frame.getClassName().equals("sun.security.jca.ProviderConfig")
        || frame.getClassName().equals("sun.security.tools.KeyStoreUtil")
            && frame.getMethodName().equals("loadProviderByClass");
  }
}
