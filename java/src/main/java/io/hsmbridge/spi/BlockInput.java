package io.hsmbridge.spi;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Data for a block mode. Whole blocks, and in CTR mode all bytes, go to the engine at once; the rest waits. If padding
 * must be removed, the last block waits too, as in SunJCE.
 */
final class BlockInput implements CipherInput {

  /**
   * The most bytes of one call, so that neither the engine nor the connection has to hold everything at once; a
   * multiple of the block size.
   */
  private static final int PIECE = 1 << 18;

  private static final int MOST_OF_PKCS11 = 16_272;
  private static final byte[] NOTHING = new byte[0];

  private final BlockCipher cipher;
  private final BlockMode mode;
  private final boolean encrypting;
  private final int blockSize;
  private final byte[] firstIv;
  private byte[] iv;

  /** Bytes that wait for a whole block; in CTR mode zeros, one for each byte of the current block that is done. */
  private byte[] waiting = NOTHING;

  private boolean asked;

  BlockInput(BlockCipher cipher, byte[] iv) {
    this.cipher = cipher;
    this.mode = cipher.mode;
    this.encrypting = cipher.isEncrypting();
    this.blockSize = cipher.transformation.blockSize();
    this.firstIv = iv;
    this.iv = iv;
  }

  @Override
  public int updateSize(int length) {
    if (mode == BlockMode.CTR) {
      return length;
    }
    int ready = Math.addExact(waiting.length, length) - (pads() && !encrypting ? blockSize : 0);
    return ready <= 0 ? 0 : ready - ready % blockSize;
  }

  @Override
  public int finalSize(int length) {
    if (mode == BlockMode.CTR) {
      return length;
    }
    int all = Math.addExact(waiting.length, length);
    return pads() && encrypting ? Math.addExact(all, blockSize - all % blockSize) : all;
  }

  @Override
  public void update(byte[] data, int offset, int length, ByteBuffer output) {
    notice(length);
    int size = updateSize(length);
    if (waiting.length == 0 && size == length && length <= PIECE) {
      // Nothing waits before or after, as when a program writes large whole blocks.
      if (length > 0) {
        runPiece(ByteBuffer.wrap(data, offset, length), output, cipher.mechanism());
        waiting = mode == BlockMode.CTR ? new byte[length % blockSize] : NOTHING;
      }
      return;
    }
    byte[] all = joined(data, offset, length);
    try {
      if (mode == BlockMode.CTR) {
        byte[] result = run(all, all.length, cipher.mechanism());
        output.put(result, waiting.length, length);
        wipeIfPlain(result);
        waiting = new byte[all.length % blockSize];
        return;
      }
      if (size > 0) {
        byte[] result = run(all, size, cipher.mechanism());
        output.put(result);
        wipeIfPlain(result);
      }
      Arrays.fill(waiting, (byte) 0);
      waiting = Arrays.copyOfRange(all, size, all.length);
    } finally {
      Arrays.fill(all, (byte) 0);
    }
  }

  @Override
  public byte[] finish(byte[] data, int offset, int length) {
    notice(length);
    byte[] ivBefore = iv;
    byte[] all = joined(data, offset, length);
    int sent = mode == BlockMode.CTR ? waiting.length : 0;
    try {
      // With padding, even empty data has a last block, which the engine adds or requires.
      if (all.length > sent || pads()) {
        byte[] result = run(all, all.length, cipher.finalMechanism);
        return sent == 0 ? result : Arrays.copyOfRange(result, sent, result.length);
      }
      // Empty data gives an empty result, but the engine must check once that the key is allowed to do this.
      return asked ? NOTHING : run(NOTHING, 0, cipher.mechanism());
    } finally {
      iv = ivBefore;
      Arrays.fill(all, (byte) 0);
    }
  }

  @Override
  public void reset() {
    Arrays.fill(waiting, (byte) 0);
    waiting = NOTHING;
    iv = firstIv;
    asked = false;
  }

  private void notice(int length) {
    if (length > MOST_OF_PKCS11) {
      cipher.connection.useAddition("large-cipher", cipher.transformation.name());
    }
  }

  private boolean pads() {
    return cipher.finalMechanism != cipher.mechanism();
  }

  private byte[] joined(byte[] data, int offset, int length) {
    byte[] all = Arrays.copyOf(waiting, Math.addExact(waiting.length, length));
    if (length > 0) {
      System.arraycopy(data, offset, all, waiting.length, length);
    }
    return all;
  }

  /** Sends data to the engine, the last piece with another mechanism, and updates the IV. */
  private byte[] run(byte[] data, int length, long lastMechanism) {
    ByteBuffer result = ByteBuffer.allocate(Math.addExact(length, blockSize));
    int start = 0;
    do {
      int size = Math.min(PIECE, length - start);
      boolean last = start + size == length;
      runPiece(ByteBuffer.wrap(data, start, size), result, last ? lastMechanism : cipher.mechanism());
      start += size;
    } while (start < length);
    if (result.hasRemaining()) {
      byte[] all = result.array();
      byte[] exact = Arrays.copyOf(all, result.position());
      wipeIfPlain(all);
      return exact;
    }
    return result.array();
  }

  private void runPiece(ByteBuffer piece, ByteBuffer output, long number) {
    asked = true;
    int start = output.position();
    // Computed first, because the output may overwrite the input.
    byte[] next = encrypting || mode == BlockMode.CTR ? null : mode.next(iv, piece);
    cipher.apply(number, mode.parameter(iv), piece, output);
    iv = next == null ? mode.next(iv, output.duplicate().flip().position(start)) : next;
  }

  private void wipeIfPlain(byte[] result) {
    if (!encrypting) {
      Arrays.fill(result, (byte) 0);
    }
  }
}
