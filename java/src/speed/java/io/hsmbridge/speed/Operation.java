package io.hsmbridge.speed;

/** A prepared operation that one thread runs repeatedly. */
@FunctionalInterface
interface Operation {
  void run() throws Exception;
}
