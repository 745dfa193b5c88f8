package io.hsmbridge.connection;

import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.OperatingSystem;
import java.security.Provider;
import java.security.Security;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The findings about a provider's JVM and machine. They count from its first use: JCA also creates
 * unused providers.
 */
public final class JvmFindings {

  /**
   * Whether {@code hsmbridge keytool}, and not the user, put the provider first, so that it
   * generates the key.
   */
  public static volatile boolean generatesForKeytool;

  private final String configuration;
  private volatile boolean reported;

  JvmFindings(String configuration) {
    this.configuration = configuration;
  }

  void report(Provider provider, boolean asService, BiConsumer<String, String> use) {
    // Asking for the list of providers while the JDK loads one would drop that one from the list.
    if (reported || JdkProviderLoader.isLoading()) {
      return;
    }
    reported = true;

    if (configuration != null) {
      use.accept(configuration, "");
    }
    if (Security.getProviders()[0] == provider && !generatesForKeytool) {
      use.accept("cloudhsm-first", "");
    }
    if (ReplaceableProvider.isOffered(provider)) {
      use.accept("lent-provider", "");
    }
    if (asService || getClass().getModule().isNamed() && !Locator.isHosted()) {
      use.accept("found-as-service", "");
    }

    if (!Set.of(17, 21, 25).contains(Runtime.version().feature())) {
      use.accept("other-jdk", "JDK " + Runtime.version().feature());
    }
    String system = OperatingSystem.name();
    if (!OperatingSystem.hasAwsClient(system)) {
      use.accept("other-system", system);
    }
    TemporaryFolder.obstacle().ifPresent(reason -> use.accept("temporary-folder", reason));
  }
}
