package io.hsmbridge.launcher;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.JvmFindings;
import io.hsmbridge.connection.ProviderFactory;
import io.hsmbridge.connection.ReplaceableProvider;
import java.io.IOException;
import java.security.Provider;
import java.security.Security;
import javax.security.auth.login.LoginException;

/** The registered provider of the process that hosts this JVM. */
public final class HostedProvider {

  private final Provider provider;

  /** Null if the JDK has created the provider. */
  private final Connection connection;

  private HostedProvider(Provider provider, Connection connection) {
    this.provider = provider;
    this.connection = connection;
  }

  /**
   * Creates and registers a provider, unless {@code java.security} names one already. The program's
   * next provider shares its login and session keys.
   *
   * @param first whether it comes before all others, so that keys are generated in the HSM by
   *     default
   * @param systemLogin whether to log in with the system's credentials; if not, the host logs in
   * @param replaceable whether the program's own provider replaces it, so that {@code
   *     Security.addProvider} succeeds
   */
  public static HostedProvider register(boolean first, boolean systemLogin, boolean replaceable)
      throws IOException, ProviderInitializationException, LoginException {
    JvmFindings.generatesForKeytool = first;
    Provider present = Security.getProvider(CloudHsmProvider.PROVIDER_NAME);
    if (present instanceof CloudHsmProvider) {
      if (first) {
        Security.removeProvider(present.getName());
        Security.insertProviderAt(present, 1);
      }
      return new HostedProvider(present, null);
    }

    Connection connection = Connection.open();
    if (systemLogin) {
      connection.useSystemLogin();
    } else {
      connection.useOwnLogin();
    }

    Provider provider = ProviderFactory.create(CloudHsmProvider.class, connection);
    int position = first ? Security.insertProviderAt(provider, 1) : Security.addProvider(provider);
    if (position < 0) {
      throw new ProviderInitializationException(
          "Another provider named " + provider.getName() + " is registered in this JVM; remove it.",
          null);
    }

    Connection.lendToNextProvider(connection);
    if (replaceable) {
      ReplaceableProvider.offer(provider);
    }
    return new HostedProvider(provider, connection);
  }

  /** Refuses the program's {@code login} and {@code logout}: the host has lent it a login. */
  public static void noteLentLogin() {
    Connection.noteLentLogin();
  }

  public Provider provider() {
    return provider;
  }

  /** Lets the program's own login replace the one that the host has made with this provider. */
  public void makeLoginProvisional() {
    if (connection != null) {
      connection.makeLoginProvisional();
    }
  }
}
