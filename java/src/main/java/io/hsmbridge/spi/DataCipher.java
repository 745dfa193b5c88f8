package io.hsmbridge.spi;

import io.hsmbridge.caller.Calls;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import java.nio.ByteBuffer;
import javax.crypto.BadPaddingException;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.ShortBufferException;

/**
 * Encrypts and decrypts data in all forms that JCA has: update and doFinal, with arrays and with
 * buffers.
 */
abstract class DataCipher extends CipherSpi {

  /** Null in the modes that wrap and unwrap keys. */
  CipherInput input;

  final Connection connection;
  final Failures failures;
  final Uses uses;

  DataCipher(Connection connection) {
    this.connection = connection;
    this.failures = new Failures(connection, "Cipher");
    this.uses = new Uses(connection, "Cipher");
  }

  /** Runs when the program reads the IV, or when the result that it belongs to is dropped. */
  void onReadIv() {}

  /** Drops collected data. */
  void restart() {
    if (input != null) {
      input.reset();
    }
  }

  @Override
  protected final byte[] engineUpdate(byte[] data, int offset, int length) {
    try {
      byte[] result = new byte[input.updateSize(length)];
      update(data, offset, length, ByteBuffer.wrap(result));
      return result;
    } catch (Exception e) {
      failures.record("update", e);
      throw e;
    }
  }

  @Override
  protected final int engineUpdate(
      byte[] data, int offset, int length, byte[] output, int outputOffset)
      throws ShortBufferException {
    try {
      requireRoom(output.length - outputOffset, input.updateSize(length));
      ByteBuffer place = ByteBuffer.wrap(output, outputOffset, output.length - outputOffset);
      update(data, offset, length, place);
      return place.position() - outputOffset;
    } catch (Exception e) {
      failures.record("update", e);
      throw e;
    }
  }

  private void update(byte[] data, int offset, int length, ByteBuffer output) {
    try {
      input.update(data, offset, length, output);
    } catch (HsmException e) {
      restart();
      throw ExceptionMapping.unchecked(e);
    } catch (IllegalStateException e) {
      restart();
      throw e;
    }
  }

  /** Reads everything before it writes, because both buffers may share their memory. */
  @Override
  protected final int engineUpdate(ByteBuffer data, ByteBuffer output) throws ShortBufferException {
    try {
      return update(data, output);
    } catch (Exception e) {
      failures.record("update", e);
      throw e;
    }
  }

  private int update(ByteBuffer data, ByteBuffer output) throws ShortBufferException {
    requireRoom(output.remaining(), input.updateSize(data.remaining()));
    byte[] bytes = copy(data);
    try {
      byte[] result = engineUpdate(bytes, 0, bytes.length);
      data.position(data.limit());
      return put(result, output);
    } finally {
      MessageWriter.wipe(bytes);
    }
  }

  @Override
  protected final byte[] engineDoFinal(byte[] data, int offset, int length)
      throws IllegalBlockSizeException, BadPaddingException {
    try {
      byte[] result = finish(data, offset, length);
      restart();
      return result;
    } catch (Exception e) {
      failures.record("doFinal", e);
      throw e;
    }
  }

  @Override
  protected final int engineDoFinal(
      byte[] data, int offset, int length, byte[] output, int outputOffset)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    try {
      int start = Math.min(outputOffset, output.length);
      return finish(data, offset, length, ByteBuffer.wrap(output, start, output.length - start));
    } catch (Exception e) {
      failures.record("doFinal", e);
      throw e;
    }
  }

  @Override
  protected final int engineDoFinal(ByteBuffer data, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    try {
      return finish(data, output);
    } catch (Exception e) {
      failures.record("doFinal", e);
      throw e;
    }
  }

  private int finish(ByteBuffer data, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    byte[] bytes = copy(data);
    try {
      int size = finish(bytes, 0, bytes.length, output);
      data.position(data.limit());
      return size;
    } finally {
      MessageWriter.wipe(bytes);
    }
  }

  /** Writes the rest of the result; if it does not fit, changes nothing. */
  private int finish(byte[] data, int offset, int length, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    byte[] result = finish(data, offset, length);
    try {
      requireRoom(output.remaining(), result.length);
    } catch (ShortBufferException e) {
      MessageWriter.wipe(result);
      onReadIv();
      throw e;
    }
    restart();
    return put(result, output);
  }

  private byte[] finish(byte[] data, int offset, int length)
      throws IllegalBlockSizeException, BadPaddingException {
    uses.finishes();

    try {
      return input.finish(data, offset, length);
    } catch (HsmException e) {
      restart();
      if (e.code() == ReturnCodes.DATA_LEN_RANGE) {
        reportIfSwallowed();
      }
      throw ExceptionMapping.cipher(e);
    } catch (IllegalBlockSizeException e) {
      restart();
      reportIfSwallowed();
      throw e;
    } catch (IllegalStateException e) {
      restart();
      throw e;
    }
  }

  /**
   * Reports data of a wrong length if the program will not hear of it, because a stream of the JDK
   * is closing.
   */
  private void reportIfSwallowed() {
    if (Calls.isInCipherOutputStream()) {
      connection.recordFinding("swallowed-refusal", "");
    }
  }

  private static void requireRoom(int room, int needed) throws ShortBufferException {
    if (room < needed) {
      throw Refusal.ofAnyProvider(
          new ShortBufferException(
              "The output buffer has room for " + room + " bytes, and " + needed + " are needed."));
    }
  }

  private static byte[] copy(ByteBuffer data) {
    byte[] bytes = new byte[data.remaining()];
    data.duplicate().get(bytes);
    return bytes;
  }

  private static int put(byte[] result, ByteBuffer output) {
    output.put(result);
    MessageWriter.wipe(result);
    return result.length;
  }
}
