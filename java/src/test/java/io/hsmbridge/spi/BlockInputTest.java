package io.hsmbridge.spi;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Data in pieces gives what SunJCE gives for the whole. In the engine's place, a new cipher of
 * SunJCE runs each call, so that no state passes from one call to the next.
 */
class BlockInputTest {

  private static final byte[] NOTHING = {};
  private static final int MAX_PIECE = 1 << 18;

  /** A transformation and its direction. */
  record Use(String algorithm, BlockMode mode, boolean pads, boolean encrypting) {

    int blockSize() {
      return algorithm.equals("AES") ? 16 : 8;
    }

    /** Returns an IV whose counter overflows in all its bytes after two blocks. */
    byte[] iv() {
      byte[] iv = new byte[blockSize()];
      Arrays.fill(iv, (byte) 0xFF);
      iv[iv.length - 1]--;
      return mode == BlockMode.ECB ? null : iv;
    }

    Cipher jdk(boolean encrypt, boolean padded, byte[] iv) throws GeneralSecurityException {
      String padding = padded ? "PKCS5Padding" : "NoPadding";
      Cipher cipher = Cipher.getInstance(algorithm + "/" + mode + "/" + padding, "SunJCE");
      cipher.init(
          encrypt ? Cipher.ENCRYPT_MODE : Cipher.DECRYPT_MODE,
          new SecretKeySpec(new byte[24], algorithm),
          iv == null ? null : new IvParameterSpec(iv));
      return cipher;
    }

    byte[] expected(byte[] data) throws GeneralSecurityException {
      return jdk(encrypting, pads, iv()).doFinal(data);
    }
  }

  private final Random random = new Random(1);

  /** The length of the piece in each call of the engine. */
  private final List<Integer> calls = new ArrayList<>();

  static Stream<Use> uses() {
    return Stream.of(true, false)
        .flatMap(
            encrypting ->
                Stream.of(
                    new Use("AES", BlockMode.ECB, false, encrypting),
                    new Use("AES", BlockMode.ECB, true, encrypting),
                    new Use("AES", BlockMode.CBC, false, encrypting),
                    new Use("AES", BlockMode.CBC, true, encrypting),
                    new Use("AES", BlockMode.CTR, false, encrypting),
                    new Use("DESede", BlockMode.CBC, true, encrypting)));
  }

  private BlockInput input(Use use) {
    BlockInput.Call call =
        (padded, iv, piece, output) -> {
          byte[] data = new byte[piece.remaining()];
          piece.get(data);
          calls.add(data.length);
          try {
            output.put(use.jdk(use.encrypting, padded, iv).doFinal(data));
          } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(e);
          }
        };
    return new BlockInput(call, use.mode, use.blockSize(), use.encrypting, use.pads, use.iv());
  }

  /** Returns valid input for about this many bytes of plaintext. */
  private byte[] data(Use use, int length) throws GeneralSecurityException {
    boolean anyLength = use.pads || use.mode == BlockMode.CTR;
    byte[] plain = new byte[anyLength ? length : length - length % use.blockSize()];
    random.nextBytes(plain);
    return use.encrypting ? plain : use.jdk(true, use.pads, use.iv()).doFinal(plain);
  }

  /** Updates, with an output buffer of exactly the size that the input announces. */
  private static byte[] update(BlockInput input, byte[] data, int offset, int length) {
    ByteBuffer output = ByteBuffer.allocate(input.updateSize(length));
    input.update(data, offset, length, output);
    assertEquals(0, output.remaining());
    return output.array();
  }

  @ParameterizedTest
  @MethodSource("uses")
  void eachPieceGivesWhatTheJdkGives(Use use) throws GeneralSecurityException {
    for (int length = 0; length < 100; length++) {
      byte[] data = data(use, length);
      Cipher jdk = use.jdk(use.encrypting, use.pads, use.iv());
      BlockInput input = input(use);

      int at = 0;
      for (int size = random.nextInt(34); at + size <= data.length; size = random.nextInt(34)) {
        byte[] expected = jdk.update(data, at, size);
        assertArrayEquals(expected == null ? NOTHING : expected, update(input, data, at, size));
        at += size;
      }

      int rest = data.length - at;
      assertEquals(jdk.getOutputSize(rest), input.finalSize(rest));
      assertArrayEquals(jdk.doFinal(data, at, rest), input.finish(data, at, rest));
    }
  }

  @ParameterizedTest
  @MethodSource("uses")
  void longDataGoesInLimitedPieces(Use use) throws GeneralSecurityException {
    byte[] data = data(use, 2 * MAX_PIECE + 21);

    assertArrayEquals(use.expected(data), input(use).finish(data, 0, data.length));
    assertEquals(MAX_PIECE, Collections.max(calls));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void outputMayOverwriteTheInput(Use use) throws GeneralSecurityException {
    byte[] data = data(use, 96);
    byte[] expected = use.expected(data);
    BlockInput input = input(use);
    ByteBuffer shared = ByteBuffer.wrap(Arrays.copyOf(data, 128));

    input.update(shared.array(), 0, 48, shared);
    shared.put(input.finish(shared.array(), 48, data.length - 48));

    assertArrayEquals(expected, Arrays.copyOf(shared.array(), shared.position()));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void outputMayLieAheadOfAnInputOfSeveralPieces(Use use) throws GeneralSecurityException {
    byte[] data = data(use, 2 * MAX_PIECE);
    BlockInput input = input(use);
    ByteBuffer shared = ByteBuffer.wrap(Arrays.copyOf(data, data.length + 128)).position(32);

    input.update(shared.array(), 0, data.length, shared);
    shared.put(input.finish(null, 0, 0));

    assertArrayEquals(
        use.expected(data), Arrays.copyOfRange(shared.array(), 32, shared.position()));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void finishReadsItsPartOfTheDataAndChangesNone(Use use) throws GeneralSecurityException {
    byte[] data = data(use, MAX_PIECE + 70);
    byte[] around = new byte[data.length + 10];
    System.arraycopy(data, 0, around, 3, data.length);

    byte[] result = input(use).finish(around, 3, data.length);

    assertArrayEquals(use.expected(data), result);
    assertArrayEquals(data, Arrays.copyOfRange(around, 3, 3 + data.length));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void finishCanBeRepeated(Use use) throws GeneralSecurityException {
    byte[] data = data(use, 70);
    BlockInput input = input(use);
    update(input, data, 0, 21);

    byte[] first = input.finish(data, 21, data.length - 21);

    assertArrayEquals(first, input.finish(data, 21, data.length - 21));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void resetDropsTheDataAndRestoresTheIv(Use use) throws GeneralSecurityException {
    byte[] data = data(use, 70);
    BlockInput input = input(use);
    update(input, data, 0, 37);

    input.reset();

    assertArrayEquals(use.expected(data), input.finish(data, 0, data.length));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void emptyDataStillLetsTheEngineCheckTheKey(Use use) throws GeneralSecurityException {
    assertArrayEquals(use.expected(NOTHING), input(use).finish(null, 0, 0));
    assertEquals(List.of(0), calls);
  }

  @Test
  void engineGetsIncompleteLastBlockToRefuse() {
    BlockInput input = input(new Use("AES", BlockMode.CBC, false, true));
    update(input, new byte[17], 0, 17);

    Exception refusal =
        assertThrows(IllegalArgumentException.class, () -> input.finish(null, 0, 0));

    assertInstanceOf(IllegalBlockSizeException.class, refusal.getCause());
  }

  @Test
  void engineGetsWrongPaddingToRefuse() throws GeneralSecurityException {
    byte[] unpadded = new Use("AES", BlockMode.CBC, false, true).expected(new byte[32]);
    BlockInput input = input(new Use("AES", BlockMode.CBC, true, false));
    update(input, unpadded, 0, unpadded.length);

    Exception refusal =
        assertThrows(IllegalArgumentException.class, () -> input.finish(null, 0, 0));

    assertInstanceOf(BadPaddingException.class, refusal.getCause());
  }

  @Test
  void sizeBeyondAnIntegerIsRefused() {
    BlockInput input = input(new Use("AES", BlockMode.CBC, true, true));

    assertThrows(ArithmeticException.class, () -> input.finalSize(Integer.MAX_VALUE));
  }
}
