package io.hsmbridge.connection;

import java.lang.invoke.MethodHandles;
import java.security.Provider;
import java.util.function.Function;

/**
 * Creates the providers of the launcher and the fixtures. They are hsmbridge's own, so the report
 * does not count them among the program's.
 */
public final class ProviderFactory {

  private static volatile Function<Connection, Provider> constructor;

  private ProviderFactory() {}

  /** Sets the provider's private constructor; its class does so when it is initialised. */
  public static void use(Function<Connection, Provider> ofProvider) {
    constructor = ofProvider;
  }

  /**
   * Returns a new provider that has an open connection, and so its login.
   *
   * @param type the provider's class, which this package must not import
   */
  public static Provider create(Class<? extends Provider> type, Connection connection) {
    initialise(type);
    Environments.choose().beforeNewProvider();

    Provider provider = constructor.apply(connection);
    DefaultProviders.countAnew();
    return provider;
  }

  private static void initialise(Class<?> type) {
    try {
      MethodHandles.lookup().ensureInitialized(type);
    } catch (IllegalAccessException e) {
      throw new IllegalArgumentException(type + " is not public.", e);
    }
  }
}
