package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.function.Predicate;

/**
 * Detects that the JDK, and not the program, creates a provider. It does so for {@code
 * java.security}, for keytool's options, and whenever it searches the services of the class path.
 */
public final class JdkProviderLoader {

  /** The JDK creates a provider by reflection. */
  private static final List<String> REFLECTION = List.of("java.lang.", "jdk.internal.reflect.");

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
  public static boolean isCreatorAsService() {
    return isCalledBy(frame -> frame.getClassName().startsWith("java.util.ServiceLoader"));
  }

  /** Returns whether the JDK is loading any provider in this thread. */
  public static boolean isLoading() {
    return Frames.contains(JdkProviderLoader::isLoader);
  }

  private static boolean isLoadingForTls() {
    return isLoading() && Frames.contains(Frames::isOfTls);
  }

  /** Tests the code that has called the provider's constructor. */
  private static boolean isCalledBy(Predicate<StackFrame> caller) {
    return Frames.walkFromCaller(
        frames ->
            frames
                .dropWhile(frame -> Frames.startsWithAny(frame.getClassName(), REFLECTION))
                .limit(1)
                .anyMatch(caller));
  }

  private static boolean isLoader(StackFrame frame) {
    return frame.getClassName().startsWith("sun.security.jca.ProviderConfig")
        || frame.getClassName().equals("sun.security.tools.KeyStoreUtil")
            && frame.getMethodName().equals("loadProviderByClass");
  }
}
