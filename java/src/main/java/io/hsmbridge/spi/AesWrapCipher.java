package io.hsmbridge.spi;

import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.finding.Refusal;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.spec.IvParameterSpec;

/**
 * AES key wrap (RFC 3394, RFC 5649, and CloudHSM's with PKCS#5 padding), always with the default
 * IV.
 */
final class AesWrapCipher extends HsmCipher {

  private static final int SEMIBLOCK = 8;
  private static final byte[] DEFAULT_IV = HexFormat.of().parseHex("A6A6A6A6A6A6A6A6");

  AesWrapCipher(Connection connection, Transformation transformation) {
    super(connection, transformation);
  }

  /** Returns the maximum size of a wrapped key with this many bytes. */
  static int size(int length) {
    return Math.max(3 * SEMIBLOCK, length - length % SEMIBLOCK + 2 * SEMIBLOCK);
  }

  /**
   * Accepts the default IV, except for RFC 5649, which computes its own (user guide,
   * "manage-aes-key-wrapping").
   */
  @Override
  void start(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
    if (!(spec instanceof IvParameterSpec given)) {
      super.start(spec);
    } else if (mechanism() == CLOUDHSM_AES_KEY_WRAP_ZERO_PAD) {
      throw Refusal.ofThisProvider(
          "an IV for RFC 5649",
          new InvalidAlgorithmParameterException(transformation.name() + " has no parameters."));
    } else if (!Arrays.equals(given.getIV(), DEFAULT_IV)) {

      throw Refusal.attach(
          "unsupported-algorithm",
          transformation.name() + " with another IV",
          work(),
          new InvalidAlgorithmParameterException(
              transformation.name()
                  + " takes only the default IV, 0xA6A6A6A6A6A6A6A6. Give that one, or none."));
    }
  }

  @Override
  int wrappedSize(int length) {
    return isEncrypting() ? size(length) : length;
  }
}
