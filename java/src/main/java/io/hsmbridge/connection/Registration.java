package io.hsmbridge.connection;

import io.hsmbridge.context.RunningTests;
import java.lang.StackWalker.StackFrame;
import java.security.Provider;
import java.security.Security;

/**
 * Lets a program under test register its new provider, although that name is taken: by the provider
 * of {@code CloudHsmTest}, or by one of an earlier test. JCA would silently keep the old one.
 *
 * <p>The old one goes only at that moment, because a program may create a provider without
 * registering it. The only code of a provider that {@link Security#insertProviderAt} calls is
 * {@link Provider#getName}, and it calls that first.
 */
public final class Registration {

  private static volatile Provider ofFixture;
  private static volatile Provider fromStaticInitializer;

  private final Provider provider;
  private final boolean isRestart;
  private volatile boolean replaces;

  /** Decides for a provider that the program has just created. */
  public Registration(Provider provider, String name) {
    this.provider = provider;
    isRestart = !CallSite.current().isOwnCall() && Restarts.isRepeated("provider " + name);
    if (isRestart || RunningTests.hasAnnotationLoggedIn()) {
      Provider registered = Security.getProvider(name);
      replaces = registered != null && (isRestart || registered == ofFixture);
    }
  }

  /** Returns whether a test has started the program again. */
  public boolean isRestart() {
    return isRestart;
  }

  /** Sets the provider that a fixture has registered; null if there is none. */
  public static void setOfFixture(Provider provider) {
    ofFixture = provider;
  }

  /** Returns whether a provider has replaced another one in code that will not run again. */
  public static boolean isFromStaticInitializer(Provider provider) {
    return provider != null && provider == fromStaticInitializer;
  }

  /** Removes the old provider if JCA is asking for the name in order to register the new one. */
  public void whenAskedFor(String name) {
    if (replaces && isRegistering()) {
      replaces = false;
      Security.removeProvider(name);
      if (StackWalker.getInstance().walk(frames -> frames.anyMatch(Registration::isInitializer))) {
        fromStaticInitializer = provider;
      }
    }
  }

  private static boolean isRegistering() {
    return StackWalker.getInstance()
        .walk(frames -> frames.limit(4).anyMatch(Registration::isInsertion));
  }

  private static boolean isInsertion(StackFrame frame) {
    return frame.getClassName().equals(Security.class.getName())
        && frame.getMethodName().equals("insertProviderAt");
  }

  private static boolean isInitializer(StackFrame frame) {
    return frame.getMethodName().equals("<clinit>");
  }
}
