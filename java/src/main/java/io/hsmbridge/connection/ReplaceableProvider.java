package io.hsmbridge.connection;

import java.security.Provider;
import java.security.Security;
import java.util.concurrent.atomic.AtomicReference;

/** Replaces the provider that the host registered, once the program makes one of its own. */
public final class ReplaceableProvider {

  private static final AtomicReference<Provider> OFFERED = new AtomicReference<>();

  private ReplaceableProvider() {}

  /** Lets the next provider that the program makes replace a registered one. */
  public static void offer(Provider provider) {
    OFFERED.set(provider);
  }

  /** Tells whether the program makes a provider, and not JCA, which tries all providers in search of a service. */
  public static boolean programIsMakingOne() {
    return !isMadeAsService() && !isCalledBy("sun.security.jca.ProviderConfig");
  }

  /** Tells whether a provider is being made because the jar declares it as a service. */
  public static boolean isMadeAsService() {
    return isCalledBy("java.util.ServiceLoader");
  }

  private static boolean isCalledBy(String className) {
    return StackWalker.getInstance().walk(frames -> frames.anyMatch(at -> at.getClassName().startsWith(className)));
  }

  /** Removes the host's provider from the list; the constructor of the program's own calls this. */
  public static void makeWay() {
    Provider provider = OFFERED.getAndSet(null);
    if (provider != null && Security.getProvider(provider.getName()) == provider) {
      Security.removeProvider(provider.getName());
    }
  }
}
