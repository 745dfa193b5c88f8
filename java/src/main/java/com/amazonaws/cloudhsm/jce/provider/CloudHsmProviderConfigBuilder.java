package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;

/** Builds a {@link CloudHsmProviderConfig}; a null argument means "not set". */
public class CloudHsmProviderConfigBuilder {

  private CloudHsmCluster cluster;
  private CloudHsmLoggingConfig logging;

  CloudHsmProviderConfigBuilder() {}

  /**
   * Sets the cluster that the provider connects to; {@link #build} requires one.
   *
   * @param cluster the cluster, which replaces an earlier one
   * @return this builder
   */
  public CloudHsmProviderConfigBuilder withCluster(CloudHsmCluster cluster) {
    this.cluster = cluster;
    return this;
  }

  /**
   * Accepts a cluster type, and ignores it: an emulated HSM keeps the type that it has.
   *
   * @param type a type such as {@code hsm1}, or null
   * @return this builder
   * @throws IllegalArgumentException if the type is empty or only white space
   */
  public CloudHsmProviderConfigBuilder withClusterType(String type) {
    ConfigValues.notBlank("withClusterType", type);
    return this;
  }

  /**
   * Sets the log of connections and retries. All providers of a JVM share one logger, {@code
   * io.hsmbridge}.
   *
   * @param logging the settings; null for those of the configuration file
   * @return this builder
   */
  public CloudHsmProviderConfigBuilder withCloudHsmLogging(CloudHsmLoggingConfig logging) {
    this.logging = logging;
    return this;
  }

  /**
   * Builds the configuration. Nothing connects before a provider gets it.
   *
   * @return a configuration for {@link CloudHsmProvider#CloudHsmProvider(CloudHsmProviderConfig)}
   * @throws IllegalArgumentException if no cluster is set
   */
  public CloudHsmProviderConfig build() {
    if (cluster == null) {
      throw Outbox.failed(
          "CloudHsmProviderConfigBuilder.build",
          Refusal.ofAnyProvider(
              new IllegalArgumentException(
                  "A CloudHsmProviderConfig needs a cluster: call withCluster.")));
    }
    return new CloudHsmProviderConfig(cluster, logging);
  }
}
