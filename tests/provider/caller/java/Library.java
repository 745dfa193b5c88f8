package org.acme;

import io.hsmbridge.witness.Witness;
import java.util.function.Consumer;

/** The test moves this class into a jar, where it is not the team's. */
public final class Library {
  public static void call(String point) {
    Witness.reach(point);
  }

  public static void callBack(Consumer<String> callback, String point) {
    callback.accept(point);
  }
}
