package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;

/** AES key wrap (RFC 3394, RFC 5649, and CloudHSM's with PKCS#5 padding), always with the default IV. */
final class AesWrapCipher extends HsmCipher {

  private static final int SEMIBLOCK = 8;

  AesWrapCipher(Connection connection, Transformation transformation) {
    super(connection, transformation);
  }

  /** Returns the maximum size of a wrapped key with this many bytes. */
  static int size(int length) {
    return Math.max(3 * SEMIBLOCK, length - length % SEMIBLOCK + 2 * SEMIBLOCK);
  }

  @Override
  int wrappedSize(int length) {
    return isEncrypting() ? size(length) : length;
  }
}
