package io.hsmbridge.run;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.caller.Calls;
import io.hsmbridge.context.RunningTests;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Identification;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import io.hsmbridge.locate.Server;
import io.hsmbridge.locate.Variables;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Leads each provider of a test to the test's HSM, and never to a server of production. */
public final class TestLocator {

  private static final String NO_HSM =
      "This test has no HSM. "
          + PropertiesFile.MISSING
          + " Or annotate the test with @CloudHsmTest.";

  private static final String USES_OWN_SERVERS =
      "\nThis test has no HSM, so the provider has used the program's configuration. "
          + PropertiesFile.MISSING;

  private TestLocator() {}

  /**
   * Opens a session as {@link Locator#find} does, if {@code hsmbridge.properties} or an annotation
   * has an HSM.
   */
  static Locator.Result findTestHsm(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    ClusterConfig wanted = Objects.requireNonNullElse(cluster, ClusterConfig.NONE);
    Optional<Path> ofCa = Identification.testHomeOf(wanted);
    if (ofCa.isPresent()) {
      return findIn(ofCa.get(), wanted, logging);
    }

    List<Server> own = OwnServers.in(wanted);
    if (!own.isEmpty()) {
      return find(wanted.withServers(own), logging);
    }

    if (hasChosenAnother()) {
      return find(wanted.servers().isEmpty() ? wanted : wanted.withoutAddress(), logging);
    }
    return findIn(testHome(), wanted, logging);
  }

  /** Opens a session with the HSM in a test's home, whatever servers the cluster has. */
  static Locator.Result findIn(Path home, ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return Locator.findInTestHome(
        home, cluster.withServers(List.of()), logging, TestLocator::remedyForEmpty);
  }

  /** Opens a session as {@link Locator#find} does, if neither has an HSM for it. */
  static Locator.Result findOtherHsm(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    requireNoEarlyDialling(cluster);
    boolean hasServers = cluster != null && !cluster.servers().isEmpty();
    if (!hasServers || !hasNamedNoHsm()) {
      return find(cluster, logging);
    }

    try {
      return find(cluster, logging);
    } catch (IOException e) {
      throw new IOException(Quoting.reason(e) + USES_OWN_SERVERS, e);
    } catch (ProviderInitializationException e) {
      throw new ProviderInitializationException(e.getMessage() + USES_OWN_SERVERS, e.getCause());
    }
  }

  /**
   * Returns whether tests without {@code hsmbridge.properties} have no annotation, fixture or
   * system property in its place.
   */
  static boolean hasNamedNoHsm() {
    return !TestEnvironment.isAnnotated() && OpenHsms.current().isEmpty() && !isBypassed();
  }

  private static Locator.Result find(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return Locator.find(cluster, logging, TestLocator::remedyForEmpty);
  }

  /** A lasting HSM is no remedy for a test, because nobody would judge it. */
  private static Optional<String> remedyForEmpty(Path home) {
    if (!RunningTests.isCallerATest()) {
      return Optional.empty();
    }
    if (!Variables.HOME.isProperty()) {
      return PropertiesFile.exists() ? Optional.empty() : Optional.of(NO_HSM);
    }
    return Optional.of(
        "%s names %s, which has no HSM. Correct that property, or remove it."
            .formatted(Variables.HOME, home));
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
              + " production's. With a file, it gets the test's HSM. "
              + PropertiesFile.MISSING,
          null);
    }
  }

  /**
   * Returns whether new providers get another HSM than {@code hsmbridge.properties} or the
   * annotation describes.
   */
  public static boolean isBypassed() {
    return Locator.isHosted() || hasChosenAnother();
  }

  /**
   * Returns whether system properties name another HSM, such as a container, or a parent process
   * names that of its test. Other variables may be left from the developer's own work.
   */
  private static boolean hasChosenAnother() {
    Optional<Path> home = OpenHsms.annotatedHome();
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
      return OpenHsms.annotatedHome().orElseGet(() -> OpenHsms.ofRun().home());
    } catch (IllegalStateException e) {
      throw new ProviderInitializationException(e.getMessage(), null);
    }
  }
}
