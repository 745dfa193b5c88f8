package com.cavium.cfm2;

import standin.Cluster;

public final class LoginManager {

  private LoginManager() {}

  public static LoginManager getInstance() throws CFM2Exception {
    Cluster.dial();
    return new LoginManager();
  }
}
