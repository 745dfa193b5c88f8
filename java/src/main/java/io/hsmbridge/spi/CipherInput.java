package io.hsmbridge.spi;

import io.hsmbridge.engine.HsmException;
import java.nio.ByteBuffer;
import javax.crypto.IllegalBlockSizeException;

/** Collects the data of a cipher and sends it to the engine. */
interface CipherInput {

  /** Returns how many bytes {@link #update} writes for this many. */
  int updateSize(int length);

  /** Returns how many bytes {@link #finish} returns for this many, at most. */
  int finalSize(int length);

  /**
   * Takes data, and writes to a buffer what is ready: as many bytes as {@link #updateSize} says. If the engine refuses
   * with an HsmException, call {@link #reset}.
   */
  void update(byte[] data, int offset, int length, ByteBuffer output);

  /**
   * Returns the rest of the result, and throws if there is more data than one call can take. Changes nothing, so that a
   * caller can try again with a larger buffer.
   */
  byte[] finish(byte[] data, int offset, int length) throws IllegalBlockSizeException;

  /** Wipes the data and begins again. */
  void reset();
}
