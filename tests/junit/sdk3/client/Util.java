package com.cavium.cfm2;

import standin.Cluster;

/** Has constants of every size. */
public final class Util {

  public static final int RETRIES = 100_000;
  public static final float LOAD = 0.75f;
  public static final double SECONDS = 2.5;
  public static final String GREETING = "Gr\u00fc\u00dfe";

  private Util() {}

  public static void findKey() {
    Runnable dial = Cluster::dial;
    dial.run();
  }
}
