package com.cavium.key;

import standin.Cluster;

public class CaviumKey {

  public CaviumKey() {
    Cluster.dial();
  }
}
