package io.hsmbridge.spi;

import io.hsmbridge.engine.Parameters;
import java.nio.ByteBuffer;

/**
 * Block modes (NIST SP 800-38A), with the IV for the next call: each call stands alone, so that any
 * HSM can take it, also a second time.
 */
enum BlockMode {
  ECB,
  CBC,
  CTR;

  byte[] parameter(byte[] iv) {
    return this == ECB ? null : Parameters.iv(iv);
  }

  /**
   * Returns the IV for the data after this ciphertext; changes neither the old IV nor the buffer's
   * position.
   */
  byte[] next(byte[] iv, ByteBuffer ciphertext) {
    if (this == ECB || ciphertext.remaining() < iv.length) {
      return iv;
    }

    byte[] next = iv.clone();
    if (this == CBC) {
      ciphertext.get(ciphertext.limit() - next.length, next);
      return next;
    }

    // The IV is the counter, which a partial block does not change.
    long carry = ciphertext.remaining() / iv.length;
    for (int i = next.length - 1; i >= 0 && carry != 0; i--) {
      carry += next[i] & 0xff;
      next[i] = (byte) carry;
      carry >>>= Byte.SIZE;
    }
    return next;
  }
}
