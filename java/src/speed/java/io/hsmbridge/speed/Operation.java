package io.hsmbridge.speed;

/** A prepared operation that one thread runs repeatedly. */
@FunctionalInterface
interface Operation {
  void run() throws Exception;

  /** Prepares the operation of a name, for data of a size. */
  @FunctionalInterface
  interface Factory {
    Operation create(String name, int size) throws Exception;
  }
}
