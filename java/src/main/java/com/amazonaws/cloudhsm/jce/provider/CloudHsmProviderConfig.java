package com.amazonaws.cloudhsm.jce.provider;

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

  /** Creates a builder. */
  public static CloudHsmProviderConfigBuilder builder() {
    return new CloudHsmProviderConfigBuilder();
  }

  /** Returns the cluster. */
  public CloudHsmCluster getCluster() {
    return cluster;
  }

  /** Returns the logging; null if it is not set. */
  public CloudHsmLoggingConfig getCloudHsmLogging() {
    return logging;
  }
}
