package io.hsmbridge.junit.platform;

import io.hsmbridge.junit.RunExtension;
import java.util.ServiceLoader;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.launcher.LauncherDiscoveryListener;
import org.junit.platform.launcher.LauncherDiscoveryRequest;

/**
 * Has Jupiter find {@link RunExtension}, and no other library's extension; see "Automatic Extension
 * Registration" in JUnit's user guide. Where that is not possible, findings fail the run at its
 * end.
 */
final class Autodetection implements LauncherDiscoveryListener {

  private static final String ENABLED = "junit.jupiter.extensions.autodetection.enabled";
  private static final String INCLUDE = "junit.jupiter.extensions.autodetection.include";

  /** It came with JUnit 5.12, as {@link #INCLUDE} did. */
  private static final String NEW_CLASS =
      "org.junit.jupiter.api.extension.TestInstantiationAwareExtension";

  @Override
  public void launcherDiscoveryStarted(LauncherDiscoveryRequest request) {
    boolean isChosenByProject = request.getConfigurationParameters().get(ENABLED).isPresent();
    if (!isChosenByProject && findsOnlyOurs()) {
      System.setProperty(ENABLED, "true");
      System.setProperty(INCLUDE, RunExtension.class.getName());
    }
  }

  private static boolean findsOnlyOurs() {
    return ReflectionSupport.tryToLoadClass(NEW_CLASS).toOptional().isPresent()
        || ServiceLoader.load(Extension.class).stream().count() == 1;
  }
}
