package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.caller.Calls;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.context.TestProperties;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Identification;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import io.hsmbridge.locate.Server;
import io.hsmbridge.locate.Variables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Leads each provider of a test to the test's HSM, under the {@link TestProperties} or an
 * annotation. All other programs go straight to {@link Locator}.
 */
public final class TestLocator {

  private TestLocator() {}

  /** Opens a session, as {@link Locator#find} does. */
  public static Locator.Result find(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    if (!applies()) {
      requireNoEarlyDialling(cluster);
      return Locator.find(cluster, logging);
    }

    ClusterConfig wanted = Objects.requireNonNullElse(cluster, ClusterConfig.NONE);
    Optional<Path> ofCa = Identification.testHomeOf(wanted);
    if (ofCa.isPresent()) {
      return Locator.findInTestHome(ofCa.get(), wanted.withServers(List.of()), logging);
    }

    List<Server> own = OwnServers.in(wanted);
    if (!own.isEmpty()) {
      return Locator.find(wanted.withServers(own), logging);
    }

    if (hasChosenAnother()) {
      return Locator.find(wanted.servers().isEmpty() ? wanted : wanted.withoutAddress(), logging);
    }
    return Locator.findInTestHome(testHome(), wanted.withServers(List.of()), logging);
  }

  /**
   * Refuses production's servers to an annotated class that has no HSM yet: JUnit initializes a
   * class with a static {@code RegisterExtension} before it calls any extension.
   */
  private static void requireNoEarlyDialling(ClusterConfig cluster)
      throws ProviderInitializationException {
    boolean mayBeProduction =
        cluster != null && !cluster.servers().isEmpty() && !Locator.isHosted();
    if (mayBeProduction
        && Calls.isInStaticInitializerWith("io.hsmbridge.junit.CloudHsmTest")
        && !OwnServers.in(cluster).equals(cluster.servers())) {
      throw new ProviderInitializationException(
          "This provider is created before @CloudHsmTest has started, and its server may be"
              + " production's. Create src/test/resources/hsmbridge.properties, which gives"
              + " it the test's HSM.",
          null);
    }
  }

  /** Returns the file if it describes the HSM that new providers get, and so their environment. */
  public static Optional<TestProperties> fileInForce() {
    return applies() && !hasChosenAnother() ? TestProperties.find() : Optional.empty();
  }

  private static boolean applies() {
    return (RunningTests.annotatedHome().isPresent() || TestProperties.exists())
        && !Locator.isHosted();
  }

  /**
   * Returns whether system properties name another HSM, such as a container, or a parent process
   * names that of its test. Other variables may be left from the developer's own work.
   */
  private static boolean hasChosenAnother() {
    Optional<Path> home = RunningTests.annotatedHome();
    if (home.isEmpty() && Identification.inheritedTestHome().isPresent()) {
      return true;
    }
    return isOther(Variables.HOME, home)
        || isOther(Variables.CONFIG, home.map(Locator::configurationIn))
        || Variables.ENDPOINT.isProperty() && !Variables.CONFIG.isProperty();
  }

  private static boolean isOther(Variables setting, Optional<Path> own) {
    return setting.isProperty() && !setting.get().equals(own.map(Path::toString).orElse(""));
  }

  private static Path testHome() throws ProviderInitializationException {
    try {
      return RunningTests.annotatedHome().orElseGet(() -> RunHsm.get().home());
    } catch (IllegalStateException e) {
      throw new ProviderInitializationException(e.getMessage(), null);
    }
  }
}
