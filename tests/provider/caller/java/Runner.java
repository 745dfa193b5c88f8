package org.junit;

/** Has the package of a test runner. */
public final class Runner {
  public static void run(Runnable test) {
    test.run();
  }
}
