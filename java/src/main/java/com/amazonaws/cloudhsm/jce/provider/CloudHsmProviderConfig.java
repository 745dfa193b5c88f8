package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.ExtraMembers;

/**
 * Configures a provider, for programs with more than one cluster or user.
 *
 * <pre>
 * CloudHsmProviderConfig config =
 *     CloudHsmProviderConfig.builder()
 *         .withCluster(CloudHsmCluster.builder().withClusterUniqueIdentifier("payments").build())
 *         .build();
 * Security.addProvider(new CloudHsmProvider(config));
 * </pre>
 */
public class CloudHsmProviderConfig {

  private final CloudHsmCluster cluster;
  private final CloudHsmLoggingConfig logging;

  CloudHsmProviderConfig(CloudHsmCluster cluster, CloudHsmLoggingConfig logging) {
    this.cluster = cluster;
    this.logging = logging;
  }

  /**
   * Starts a configuration.
   *
   * @return a new builder, which needs a cluster
   */
  public static CloudHsmProviderConfigBuilder builder() {
    return new CloudHsmProviderConfigBuilder();
  }

  /**
   * Returns the cluster that the provider connects to.
   *
   * @return the cluster, never null
   */
  public CloudHsmCluster getCluster() {
    ExtraMembers.called(CloudHsmProviderConfig.class);
    return cluster;
  }

  /**
   * Returns the settings of the log.
   *
   * @return the settings; null if those of the configuration file apply
   */
  public CloudHsmLoggingConfig getCloudHsmLogging() {
    ExtraMembers.called(CloudHsmProviderConfig.class);
    return logging;
  }
}
