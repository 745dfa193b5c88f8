package io.hsmbridge.spi;

import io.hsmbridge.engine.MessageWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The input of a block mode. Whole blocks, and in CTR mode all bytes, go to the engine at once; the
 * rest is buffered. If padding must be removed, the last block is buffered too, as in SunJCE.
 */
final class BlockInput implements CipherInput {

  /** One call of the engine, which encrypts or decrypts a piece. */
  @FunctionalInterface
  interface Call {

    /**
     * Reads the piece, and adds the result to the output; both may share their memory.
     *
     * @param padded whether to add or remove padding, at the end of the data
     * @param iv null in ECB mode
     */
    void run(boolean padded, byte[] iv, ByteBuffer piece, ByteBuffer output);
  }

  /**
   * The maximum size of one call, which limits the memory of engine and connection; a multiple of
   * the block size.
   */
  private static final int MAX_PIECE = 1 << 18;

  private static final byte[] NOTHING = new byte[0];

  private final Call call;
  private final BlockMode mode;
  private final boolean encrypting;
  private final boolean pads;
  private final int blockSize;
  private final byte[] firstIv;
  private byte[] iv;

  /**
   * The bytes of an incomplete block; in CTR mode, a zero for each byte of the current block that
   * is done.
   */
  private byte[] pending = NOTHING;

  private boolean engineCalled;

  BlockInput(
      Call call, BlockMode mode, int blockSize, boolean encrypting, boolean pads, byte[] iv) {
    this.call = call;
    this.mode = mode;
    this.blockSize = blockSize;
    this.encrypting = encrypting;
    this.pads = pads;
    this.firstIv = iv;
    this.iv = iv;
  }

  @Override
  public int updateSize(int length) {
    if (mode == BlockMode.CTR) {
      return length;
    }
    int ready = Math.addExact(pending.length, length) - (pads && !encrypting ? blockSize : 0);
    return ready <= 0 ? 0 : ready - ready % blockSize;
  }

  @Override
  public int finalSize(int length) {
    if (mode == BlockMode.CTR) {
      return length;
    }
    int all = Math.addExact(pending.length, length);
    return pads && encrypting ? Math.addExact(all, blockSize - all % blockSize) : all;
  }

  @Override
  public void update(byte[] data, int offset, int length, ByteBuffer output) {
    int size = updateSize(length);
    // The result of one piece could overwrite the data of the next.
    boolean keepsData = length <= MAX_PIECE || output.array() != data;
    if (pending.length == 0 && size == length && keepsData) {
      // Nothing is buffered before or after, as when a program writes large whole blocks.
      if (length > 0) {
        run(ByteBuffer.wrap(data, offset, length), false, output);
        pending = mode == BlockMode.CTR ? new byte[length % blockSize] : NOTHING;
      }
      return;
    }

    byte[] all = afterPending(data, offset, length);
    try {
      if (mode == BlockMode.CTR) {
        byte[] result = run(ByteBuffer.wrap(all), false);
        output.put(result, pending.length, length);
        wipeIfPlain(result);
        pending = new byte[all.length % blockSize];
        return;
      }

      if (size > 0) {
        run(ByteBuffer.wrap(all, 0, size), false, output);
      }
      Arrays.fill(pending, (byte) 0);
      pending = Arrays.copyOfRange(all, size, all.length);
    } finally {
      MessageWriter.wipe(all);
    }
  }

  @Override
  public byte[] finish(byte[] data, int offset, int length) {
    byte[] ivBefore = iv;
    boolean isCopied = pending.length > 0 || length == 0;
    ByteBuffer all =
        isCopied
            ? ByteBuffer.wrap(afterPending(data, offset, length))
            : ByteBuffer.wrap(data, offset, length);
    int sent = mode == BlockMode.CTR ? pending.length : 0;

    try {
      // With padding, even empty data is encrypted to a block. An empty ciphertext gives no data,
      // as in SunJCE.
      if (all.remaining() > sent || pads && encrypting) {
        byte[] result = run(all, pads);
        return sent == 0 ? result : Arrays.copyOfRange(result, sent, result.length);
      }

      // Empty data gives an empty result, but the engine must check once that the key is allowed to
      // do this.
      return engineCalled ? NOTHING : run(all.limit(0), false);
    } finally {
      iv = ivBefore;
      if (isCopied) {
        MessageWriter.wipe(all.array());
      }
    }
  }

  @Override
  public void reset() {
    Arrays.fill(pending, (byte) 0);
    pending = NOTHING;
    iv = firstIv;
    engineCalled = false;
  }

  private byte[] afterPending(byte[] data, int offset, int length) {
    byte[] all = Arrays.copyOf(pending, Math.addExact(pending.length, length));
    if (length > 0) {
      System.arraycopy(data, offset, all, pending.length, length);
    }
    return all;
  }

  /** Returns the result for all the data. */
  private byte[] run(ByteBuffer data, boolean padded) {
    int padding = padded && encrypting ? blockSize - data.remaining() % blockSize : 0;
    ByteBuffer result = ByteBuffer.allocate(Math.addExact(data.remaining(), padding));
    run(data, padded, result);

    if (result.hasRemaining()) {
      byte[] all = result.array();
      byte[] exact = Arrays.copyOf(all, result.position());
      wipeIfPlain(all);
      return exact;
    }
    return result.array();
  }

  /** Sends data to the engine, and updates the IV; only the last piece can be padded. */
  private void run(ByteBuffer data, boolean padded, ByteBuffer output) {
    int start = data.position();
    do {
      int size = Math.min(MAX_PIECE, data.limit() - start);
      boolean last = start + size == data.limit();
      runPiece(data.slice(start, size), output, last && padded);
      start += size;
    } while (start < data.limit());
  }

  private void runPiece(ByteBuffer piece, ByteBuffer output, boolean padded) {
    engineCalled = true;
    int start = output.position();
    // Computed first, because the output may overwrite the input.
    byte[] next = encrypting || mode == BlockMode.CTR ? null : mode.next(iv, piece);
    call.run(padded, iv, piece, output);
    iv = next == null ? mode.next(iv, output.duplicate().flip().position(start)) : next;
  }

  private void wipeIfPlain(byte[] result) {
    if (!encrypting) {
      MessageWriter.wipe(result);
    }
  }
}
