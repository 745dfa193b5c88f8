package io.hsmbridge.run;

import io.hsmbridge.engine.Log;
import java.security.Provider;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.logging.Level;

/**
 * Loads what a first test needs, while its thread would only wait for Python to start.
 *
 * <p>Nothing here may ask {@code Security} for a provider. The JDK would create those of {@code
 * java.security} before the HSM and its files exist.
 */
final class Preloading {

  /** Its initializer builds the table of algorithms, and reads no setting. */
  private static final String SERVICES = "io.hsmbridge.spi.Services";

  /** On the way to a first operation. They are names, because most are hidden from this package. */
  private static final List<String> CLASSES =
      List.of(
          "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider",
          "com.amazonaws.cloudhsm.jce.provider.KeyClasses",
          "io.hsmbridge.caller.JdkProviderLoader",
          "io.hsmbridge.caller.Runners",
          "io.hsmbridge.caller.ServiceRequest",
          "io.hsmbridge.connection.Connection",
          "io.hsmbridge.connection.Credentials",
          "io.hsmbridge.connection.ExceptionMapping",
          "io.hsmbridge.connection.Failures",
          "io.hsmbridge.connection.Observer",
          "io.hsmbridge.connection.SharedSession",
          "io.hsmbridge.engine.Engine",
          "io.hsmbridge.engine.MessageReader",
          "io.hsmbridge.engine.MessageWriter",
          "io.hsmbridge.json.Json",
          "io.hsmbridge.key.Curve",
          "io.hsmbridge.key.HsmKey",
          "io.hsmbridge.key.KeyObjects",
          "io.hsmbridge.locate.ClusterConfig",
          "io.hsmbridge.locate.ConfigFile",
          "io.hsmbridge.locate.HsmChoice",
          "io.hsmbridge.locate.LogSetup",
          "io.hsmbridge.locate.OnDemandEndpoint",
          "io.hsmbridge.locate.Route",
          "io.hsmbridge.run.HsmControl",
          "io.hsmbridge.run.LocalHsm",
          "io.hsmbridge.run.TestEnvironment",
          "io.hsmbridge.run.TestLocator",
          "io.hsmbridge.socket.Link",
          "io.hsmbridge.socket.LinkPool",
          "io.hsmbridge.socket.SessionKeeper",
          "io.hsmbridge.socket.SocketEngine",
          "io.hsmbridge.socket.SocketWire",
          "io.hsmbridge.socket.UnixEndpoint",
          "io.hsmbridge.spi.AlgorithmRequests",
          "io.hsmbridge.spi.HsmKeyPairGenerator",
          "io.hsmbridge.spi.HsmKeyStoreSpi",
          "io.hsmbridge.spi.HsmSignature",
          "io.hsmbridge.spi.ProviderSearch",
          "io.hsmbridge.spi.ProviderService");

  private Preloading() {}

  static void run() {
    try {
      loadOwnClasses();
      loadJdkProviders();
    } catch (ClassNotFoundException
        | LinkageError
        | SecurityException
        | ServiceConfigurationError e) {
      Log.LOGGER.log(Level.FINE, "Code that needs this class will report the failure", e);
    }
  }

  static void loadOwnClasses() throws ClassNotFoundException {
    ClassLoader loader = Preloading.class.getClassLoader();
    for (String name : CLASSES) {
      link(Class.forName(name, false, loader));
    }
    Class.forName(SERVICES, true, loader);
  }

  private static void loadJdkProviders() {
    ServiceLoader.load(Provider.class, ClassLoader.getPlatformClassLoader()).stream()
        .forEach(each -> link(each.type()));
  }

  /** HotSpot verifies the class for this, and loads those in its signatures. No code of it runs. */
  private static void link(Class<?> type) {
    type.getDeclaredMethods();
  }
}
