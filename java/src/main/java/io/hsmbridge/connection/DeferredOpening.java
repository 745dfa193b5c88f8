package io.hsmbridge.connection;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import java.io.IOException;
import java.security.Provider;
import java.security.Security;
import java.util.Optional;
import java.util.logging.Level;
import javax.security.auth.login.LoginException;

/**
 * Connects a provider that the JDK has created, when the program first needs the HSM.
 *
 * <p>The constructor must not connect. The JDK may call it while it initialises TLS, where our
 * handshake would break TLS for the whole JVM. It also creates providers only to read their names.
 *
 * <p>There is one attempt, so a wrong password cannot lock the account. If it fails, the provider
 * leaves the JVM's list, like any provider whose constructor fails.
 */
final class DeferredOpening {

  private final Provider provider;
  private final boolean asService = JdkProviderLoader.isCreatorAsService();

  /** Read at once, because AWS's provider logs in from its constructor. */
  private final Optional<Credentials> ofProperties = Credentials.ofProperties();

  private volatile Thread opener;
  private String failure;

  /** Must be called from the provider's constructor. */
  DeferredOpening(Provider provider) {
    this.provider = provider;
  }

  /** Returns whether the JDK has found the provider as a service of the jar. */
  boolean isAsService() {
    return asService;
  }

  /**
   * Returns whether this thread may connect now: not from inside its own attempt, and not while the
   * JDK's list of providers is incomplete.
   */
  boolean isPossible() {
    return opener != Thread.currentThread() && !JdkProviderLoader.isLoading();
  }

  /**
   * Connects and logs in with the system credentials, if any. The caller holds a lock.
   *
   * @throws HsmException with the reason, if this attempt or the earlier one has failed
   */
  Connection open() {
    if (failure != null) {
      throw Refusal.malfunction(new HsmException(ReturnCodes.DEVICE_REMOVED, failure));
    }

    opener = Thread.currentThread();
    try {
      Connection connection = Connection.open();
      connection.useSystemLogin(ofProperties.or(Credentials::ofEnvironmentOrFile));
      return connection;
    } catch (IOException | ProviderInitializationException | LoginException | InternalException e) {
      failure = "There is no provider CloudHSM: " + e.getMessage();
      withdraw();
      throw Refusal.malfunction(new HsmException(ReturnCodes.DEVICE_REMOVED, failure));
    } finally {
      ofProperties.ifPresent(Credentials::close);
      opener = null;
    }
  }

  /** Logs the reason too, because JCA and its tools often report only "not found". */
  private void withdraw() {
    Log.LOGGER.log(Level.SEVERE, "{0}", failure);
    if (Security.getProvider(provider.getName()) == provider) {
      Security.removeProvider(provider.getName());
    }
  }
}
