package io.hsmbridge.connection;

import java.lang.StackWalker.StackFrame;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Detects that the JDK, and not the program, creates a provider. It does so for {@code
 * java.security}, for keytool's options, and whenever it searches the services of the class path.
 */
public final class JdkProviderLoader {

  /** The classes between a provider's constructor and the code that has called it. */
  private static final Pattern CONSTRUCTION =
      Pattern.compile(
          "io\\.hsmbridge\\.connection\\..*|com\\.amazonaws\\..*\\.CloudHsmProvider"
              + "|java\\.lang\\..*|jdk\\.internal\\.reflect\\..*");

  private JdkProviderLoader() {}

  /**
   * Returns whether the JDK has called the constructor that is running in this thread. If another
   * provider calls it from its own, that counts only while the JDK loads it for TLS.
   */
  public static boolean isCreator() {
    return isCreatorAsService() || isCalledBy(JdkProviderLoader::isLoader) || isLoadingForTls();
  }

  /**
   * Returns whether the JDK has called the constructor because the jar declares a service. A
   * program's own service that creates a provider does not count.
   */
  static boolean isCreatorAsService() {
    return isCalledBy(frame -> frame.getClassName().startsWith("java.util.ServiceLoader"));
  }

  /** Returns whether the JDK is loading any provider in this thread. */
  public static boolean isLoading() {
    return CallSite.isOnStack(JdkProviderLoader::isLoader);
  }

  private static boolean isLoadingForTls() {
    return isLoading()
        && CallSite.isOnStack(frame -> frame.getClassName().startsWith("sun.security.ssl."));
  }

  /** Tests the code that has called the provider's constructor. */
  private static boolean isCalledBy(Predicate<StackFrame> caller) {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.dropWhile(JdkProviderLoader::isConstruction).limit(1).anyMatch(caller));
  }

  private static boolean isConstruction(StackFrame frame) {
    return CONSTRUCTION.matcher(frame.getClassName()).matches();
  }

  private static boolean isLoader(StackFrame frame) {
    return frame.getClassName().startsWith("sun.security.jca.ProviderConfig")
        || frame.getClassName().equals("sun.security.tools.KeyStoreUtil")
            && frame.getMethodName().equals("loadProviderByClass");
  }
}
