package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.ExtraMembers;

/**
 * The address of one HSM, where {@code hsmbridge serve --listen} listens. It is not used if Python
 * hosts the JVM.
 */
public class CloudHsmServer {

  private final String hostIp;
  private final int port;

  CloudHsmServer(String hostIp, int port) {
    this.hostIp = hostIp;
    this.port = port;
  }

  /**
   * Starts the address of an HSM.
   *
   * @return a new builder, which needs a host
   */
  public static CloudHsmServerBuilder builder() {
    return new CloudHsmServerBuilder();
  }

  /**
   * Returns the HSM's host.
   *
   * @return an IP address or a host name, as it was set
   */
  public String getHostIP() {
    ExtraMembers.called(CloudHsmServer.class);
    return hostIp;
  }

  /**
   * Returns the HSM's TCP port.
   *
   * @return a number from 1 to 65535
   */
  public int getPort() {
    ExtraMembers.called(CloudHsmServer.class);
    return port;
  }
}
