package io.hsmbridge.connection;

import java.security.Provider;
import java.security.Security;
import java.util.concurrent.atomic.AtomicReference;

/** Replaces the provider that the host registered, once the program creates its own. */
public final class ReplaceableProvider {

  private static final AtomicReference<Provider> OFFERED = new AtomicReference<>();

  private ReplaceableProvider() {}

  /** Marks a registered provider to be replaced by the next one that the program creates. */
  public static void offer(Provider provider) {
    OFFERED.set(provider);
  }

  /** Returns whether the host has registered a provider, and the program has not replaced it. */
  static boolean isOffered(Provider provider) {
    return OFFERED.get() == provider;
  }

  /**
   * Removes the host's provider from the list; the constructor of the program's provider calls
   * this.
   */
  public static void removeOffered() {
    Provider provider = OFFERED.getAndSet(null);
    if (provider != null && Security.getProvider(provider.getName()) == provider) {
      Security.removeProvider(provider.getName());
    }
  }
}
