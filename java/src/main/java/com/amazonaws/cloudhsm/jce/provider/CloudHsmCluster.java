package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.ExtraMembers;
import java.util.List;
import java.util.Map;

/** A cluster of HSMs that a provider connects to. */
public class CloudHsmCluster {

  private final String uniqueIdentifier;
  private final String hsmCaFilePath;
  private final Map<OptionalParameters, Boolean> options;
  private final List<CloudHsmServer> servers;

  CloudHsmCluster(
      String uniqueIdentifier,
      String hsmCaFilePath,
      Map<OptionalParameters, Boolean> options,
      List<CloudHsmServer> servers) {
    this.uniqueIdentifier = uniqueIdentifier;
    this.hsmCaFilePath = hsmCaFilePath;
    this.options = Map.copyOf(options);
    this.servers = List.copyOf(servers);
  }

  /**
   * Starts the description of a cluster.
   *
   * @return a new builder, in which nothing is set
   */
  public static CloudHsmClusterBuilder builder() {
    return new CloudHsmClusterBuilder();
  }

  /**
   * Returns the name of the cluster, which is also that of the provider that connects to it.
   *
   * @return the name; null if it is not set
   */
  public String getClusterUniqueIdentifier() {
    ExtraMembers.called(CloudHsmCluster.class);
    return uniqueIdentifier;
  }

  /**
   * Returns the file of the CA certificate with which the provider checks the servers.
   *
   * @return an absolute path; null if it is not set
   */
  public String getHsmCAFilePath() {
    ExtraMembers.called(CloudHsmCluster.class);
    return hsmCaFilePath;
  }

  /**
   * Returns the options that were set.
   *
   * @return an unmodifiable map, which lacks the options that keep their default
   */
  public Map<OptionalParameters, Boolean> getOptions() {
    ExtraMembers.called(CloudHsmCluster.class);
    return options;
  }

  /**
   * Returns the HSMs that the provider connects to with TLS.
   *
   * @return an unmodifiable list, in the order in which they were added; may be empty
   */
  public List<CloudHsmServer> getServers() {
    ExtraMembers.called(CloudHsmCluster.class);
    return servers;
  }
}
