package com.cavium.provider;

import java.security.Provider;
import standin.Cluster;

public class CaviumProvider extends Provider {

  private static final long serialVersionUID = 1234567890123L;

  static {
    Cluster.dial();
  }

  public CaviumProvider() {
    super("Cavium", "3", "A stand-in");
  }
}
