package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.locate.Server;

/** Builds a {@link CloudHsmServer}. */
public class CloudHsmServerBuilder {

  private String hostIp;
  private int port = Server.DEFAULT_PORT;

  CloudHsmServerBuilder() {}

  /**
   * Sets the HSM's host; {@link #build} requires one.
   *
   * @param hostIp an IP address or a host name, which is not resolved before the provider connects
   * @return this builder
   * @throws IllegalArgumentException if it is empty or only white space
   */
  public CloudHsmServerBuilder withHostIP(String hostIp) {
    this.hostIp = ConfigValues.notBlank("withHostIP", hostIp);
    return this;
  }

  /**
   * Sets the HSM's TCP port, which is 2223 by default.
   *
   * @param port a number from 1 to 65535
   * @return this builder
   * @throws IllegalArgumentException if the port is outside that range
   */
  public CloudHsmServerBuilder withPort(int port) {
    if (port < 1 || port > Server.LAST_PORT) {
      throw Outbox.failed(
          "withPort",
          Refusal.ofAnyProvider(
              new IllegalArgumentException(
                  "withPort: a port is a number from 1 to 65535, not " + port + ".")));
    }
    this.port = port;
    return this;
  }

  /**
   * Builds the address.
   *
   * @return a server for {@link CloudHsmClusterBuilder#withServer}
   * @throws IllegalArgumentException if no host is set
   */
  public CloudHsmServer build() {
    if (hostIp == null) {
      throw Outbox.failed(
          "CloudHsmServerBuilder.build",
          Refusal.ofAnyProvider(
              new IllegalArgumentException("A CloudHsmServer needs an address: call withHostIP.")));
    }
    return new CloudHsmServer(hostIp, port);
  }
}
