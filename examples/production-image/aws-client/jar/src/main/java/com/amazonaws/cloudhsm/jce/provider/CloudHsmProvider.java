package com.amazonaws.cloudhsm.jce.provider;

import java.security.Provider;

/** Stands in for AWS's provider, and fails as it does without its native library. */
public final class CloudHsmProvider extends Provider {
  private static final long serialVersionUID = 1;

  public CloudHsmProvider() {
    super("CloudHSM", "5.18.1", "A stand-in for AWS's provider");
    System.loadLibrary("cloudhsm_jce");
  }
}
