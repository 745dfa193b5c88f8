package io.hsmbridge.connection;

import java.security.Provider;
import java.util.function.Function;

/**
 * Creates the providers of the launcher and the fixtures. They are hsmbridge's own, so the report
 * does not count them among the program's.
 */
public final class ProviderFactory {

  /** A name, because the class is in a package that this one must not import. */
  private static final String PROVIDER = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider";

  private static volatile Function<Connection, Provider> constructor;

  private ProviderFactory() {}

  /** Sets the provider's private constructor; its class does so when it is initialised. */
  public static void use(Function<Connection, Provider> ofProvider) {
    constructor = ofProvider;
  }

  /** Returns a new provider that has an open connection, and so its login. */
  public static Provider create(Connection connection) {
    initialiseProviderClass();
    Environments.choose().beforeNewProvider();

    Provider provider = constructor.apply(connection);
    DefaultProviders.countAnew();
    return provider;
  }

  private static void initialiseProviderClass() {
    try {
      Class.forName(PROVIDER);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "hsmbridge's jar lacks " + PROVIDER + ": get a whole one.", e);
    }
  }
}
