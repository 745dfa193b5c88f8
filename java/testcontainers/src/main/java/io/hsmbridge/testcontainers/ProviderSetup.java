package io.hsmbridge.testcontainers;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.run.JvmState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import javax.security.auth.login.LoginException;

/**
 * Leads the providers of this JVM to the cluster of one running container. Only this class names
 * {@code CloudHsmProvider}, so that the container's other uses work with any jar that has it.
 */
final class ProviderSetup {

  private static final String CONFIG = "hsmbridge.config";
  private static final String CLUSTER =
      "{\"clusters\": [{\"type\": \"hsm1\", \"cluster\": {\"hsm_ca_file\": \"%s\","
          + " \"servers\": [{\"hostname\": \"%s\", \"port\": %s, \"enable\": true}]}}]}";

  private final HsmBridgeContainer hsm;
  private final JvmState before = JvmState.capture();
  private final String config;
  private final Path ca;
  private Provider provider;

  /** Writes the configuration. Call {@link ProviderJar#requireOurs} before this class is loaded. */
  ProviderSetup(HsmBridgeContainer hsm, String host, int port) {
    this.hsm = hsm;
    try {
      Path folder = Files.createTempDirectory("hsmbridge");
      Path file = folder.resolve("cloudhsm-jce.cfg");
      ca = Files.writeString(folder.resolve("customerCA.crt"), hsm.getCertificateAuthority());
      for (Path each : new Path[] {folder, ca, file}) {
        each.toFile().deleteOnExit();
      }
      config = file.toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    writeConfiguration(host, port);
  }

  /** Leads new providers to another address, and replaces the provider that has the old one. */
  void moveTo(String host, int port) {
    writeConfiguration(host, port);

    boolean wasRegistered = isRegistered();
    provider = null;
    if (wasRegistered) {
      provider();
    }
  }

  private void writeConfiguration(String host, int port) {
    try {
      Files.writeString(Path.of(config), CLUSTER.formatted(ca.getFileName(), host, port));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean isRegistered() {
    return provider != null && Security.getProvider(provider.getName()) == provider;
  }

  Path caFile() {
    return ca;
  }

  /** Sets the system properties that new providers read. */
  void setProperties() {
    System.setProperty(CONFIG, config);
    System.setProperty("HSM_USER", hsm.getUser());
    System.setProperty("HSM_PASSWORD", hsm.getPassword());
  }

  /** Returns the provider; the first call creates and registers it. */
  Provider provider() {
    if (provider == null) {
      setProperties();
      try {
        provider = new CloudHsmProvider();
      } catch (IOException | ProviderInitializationException | LoginException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
      JvmState.register(provider);
    }
    return provider;
  }

  /** Restores the properties and the registered provider, unless another HSM has set its own. */
  void undo() {
    if (config.equals(System.getProperty(CONFIG))) {
      before.restore();
    } else if (isRegistered()) {
      Security.removeProvider(provider.getName());
    }
  }
}
