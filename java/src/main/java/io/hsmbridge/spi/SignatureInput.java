package io.hsmbridge.spi;

import io.hsmbridge.engine.Hash;
import io.hsmbridge.finding.Refusal;
import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.security.SignatureException;
import java.util.Arrays;

/**
 * Collects the data of a signature in Java, so that only the mechanism's input goes to the engine.
 */
abstract class SignatureInput {

  abstract void update(byte[] data, int offset, int length);

  /** Returns the mechanism's input, and resets. */
  abstract byte[] finish() throws SignatureException;

  abstract void reset();

  /** For mechanisms that sign a digest. */
  static SignatureInput digest(Hash hash) {
    return new Hashed(hash.newDigest(), new byte[0]);
  }

  /** For mechanisms that sign a DigestInfo: DER that names the hash, then the digest. */
  static SignatureInput digestInfo(Hash hash) {
    return new Hashed(hash.newDigest(), hash.digestInfoPrefix);
  }

  /** For mechanisms that sign the data as it is. */
  static SignatureInput message() {
    return new Buffered(Integer.MAX_VALUE);
  }

  /**
   * For mechanisms that sign the caller's digest. Longer data is refused when it is signed, as in
   * SunEC.
   */
  static SignatureInput precomputedDigest(int maxLength) {
    return new Buffered(maxLength);
  }

  private static final class Hashed extends SignatureInput {

    private final MessageDigest digest;
    private final byte[] prefix;

    Hashed(MessageDigest digest, byte[] prefix) {
      this.digest = digest;
      this.prefix = prefix;
    }

    @Override
    void update(byte[] data, int offset, int length) {
      digest.update(data, offset, length);
    }

    @Override
    byte[] finish() {
      byte[] value = digest.digest();
      byte[] result = Arrays.copyOf(prefix, prefix.length + value.length);
      System.arraycopy(value, 0, result, prefix.length, value.length);
      return result;
    }

    @Override
    void reset() {
      digest.reset();
    }
  }

  private static final class Buffered extends SignatureInput {

    private final int maxLength;
    private final ByteArrayOutputStream data = new ByteArrayOutputStream();
    private boolean tooLong;

    Buffered(int maxLength) {
      this.maxLength = maxLength;
    }

    @Override
    void update(byte[] bytes, int offset, int length) {
      tooLong |= length > maxLength - data.size();
      if (!tooLong) {
        data.write(bytes, offset, length);
      }
    }

    @Override
    byte[] finish() throws SignatureException {
      try {
        if (tooLong) {
          throw Refusal.ofAnyProvider(
              new SignatureException(
                  "The message digest is longer than "
                      + maxLength
                      + " bytes; this algorithm signs a digest, not the"
                      + " message."));
        }
        return data.toByteArray();
      } finally {
        reset();
      }
    }

    @Override
    void reset() {
      data.reset();
      tooLong = false;
    }
  }
}
