package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.nio.ByteBuffer;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/**
 * AES and DESede in ECB, CBC and CTR mode. If the caller encrypts and gives no IV, the HSM
 * generates one.
 */
final class BlockCipher extends HsmCipher {

  private final BlockMode mode;

  /** The mechanism for the end of the data; differs from the transformation's if it pads. */
  private final long finalMechanism;

  BlockCipher(
      Connection connection, Transformation transformation, BlockMode mode, long finalMechanism) {
    super(connection, transformation);
    this.mode = mode;
    this.finalMechanism = finalMechanism;
  }

  @Override
  void start(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
    if (mode == BlockMode.ECB) {
      super.start(spec);
    } else {
      iv = spec == null ? randomIv() : checkIv(spec);
    }
  }

  private byte[] randomIv() throws InvalidAlgorithmParameterException {
    if (!isEncrypting()) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Parameters missing: give the IV of the encryption as an IvParameterSpec."));
    }
    try {
      return connection.engine().random(transformation.blockSize());
    } catch (HsmException e) {
      throw ExceptionMapping.unchecked(e);
    }
  }

  private byte[] checkIv(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
    if (!(spec instanceof IvParameterSpec)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Wrong parameter type: "
                  + transformation.name()
                  + " takes an IvParameterSpec, not "
                  + Quoting.type(spec)
                  + "."));
    }
    int blockSize = transformation.blockSize();
    byte[] bytes = ((IvParameterSpec) spec).getIV();
    if (bytes.length != blockSize) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Wrong IV length: must be " + blockSize + " bytes long, not " + bytes.length + "."));
    }
    return bytes;
  }

  @Override
  CipherInput newInput() {
    boolean pads = finalMechanism != mechanism();
    return new BlockInput(
        this::runPiece, mode, transformation.blockSize(), isEncrypting(), pads, iv);
  }

  private void runPiece(boolean padded, byte[] pieceIv, ByteBuffer piece, ByteBuffer output) {
    apply(padded ? finalMechanism : mechanism(), mode.parameter(pieceIv), piece, output);
  }

  @Override
  byte[] parameter() {
    return mode.parameter(iv);
  }

  @Override
  AlgorithmParameterSpec parameters() {
    return iv == null ? null : new IvParameterSpec(iv);
  }

  @Override
  Class<? extends AlgorithmParameterSpec> parametersClass() {
    return mode == BlockMode.ECB ? null : IvParameterSpec.class;
  }
}
