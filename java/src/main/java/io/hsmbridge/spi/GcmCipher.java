package io.hsmbridge.spi;

import static io.hsmbridge.engine.Mechanisms.AES_GCM;
import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_GCM;
import static io.hsmbridge.engine.ReturnCodes.AEAD_DECRYPT_FAILED;
import static io.hsmbridge.engine.ReturnCodes.ENCRYPTED_DATA_LEN_RANGE;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import java.util.Set;
import javax.crypto.spec.GCMParameterSpec;

/**
 * AES in GCM mode (NIST SP 800-38D). The HSM generates a new IV whenever it encrypts or wraps, and
 * ignores one that the caller gives; {@code getIV} returns it after the operation, and zeros
 * before, as with AWS. All tags have the same length.
 */
final class GcmCipher extends HsmCipher {

  private static final int TAG_BITS = 128;
  private static final Set<Integer> JDK_TAG_BITS = Set.of(96, 104, 112, 120, 128);
  private static final int TAG_SIZE = TAG_BITS / Byte.SIZE;

  /** The length of the IVs that the HSM generates and puts before the ciphertext. */
  private static final int IV_SIZE = 12;

  private final ByteArrayOutputStream aad = new ByteArrayOutputStream();
  private SinglePartInput data;

  /** Whether the program has an IV that is not the next result's: its own, or an earlier one. */
  private boolean hasOtherIv;

  /** Reports the read of the last encryption's IV; null unless that is still to come. */
  private Runnable unread;

  /** The encryptions since the program last read an IV. */
  private long encryptions;

  GcmCipher(Connection connection, Transformation transformation) {
    super(connection, transformation);
  }

  @Override
  void start(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
    iv = isEncrypting() ? new byte[IV_SIZE] : null;
    hasOtherIv = spec != null;
    unread = null;

    if (spec == null) {
      if (!isEncrypting()) {
        throw Refusal.ofAnyProvider(
            new InvalidAlgorithmParameterException(
                "Parameters missing: give a GCMParameterSpec with the IV that getIV() returned after the encryption."));
      }
      return;
    }

    if (!(spec instanceof GCMParameterSpec gcm)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Wrong parameter type: GCM takes a GCMParameterSpec, not "
                  + Quoting.type(spec)
                  + "."));
    }
    if (gcm.getTLen() != TAG_BITS) {

      String message = "The HSM's GCM tags have " + TAG_BITS + " bits, not " + gcm.getTLen() + ".";
      if (JDK_TAG_BITS.contains(gcm.getTLen())) {
        throw Refusal.attach(
            "unsupported-algorithm",
            transformation.name() + " with a tag of " + gcm.getTLen() + " bits",
            work(),
            new InvalidAlgorithmParameterException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidAlgorithmParameterException(message));
    }

    if (!isEncrypting()) {
      iv = gcm.getIV();
      if (iv.length == 0) {
        throw Refusal.ofAnyProvider(
            new InvalidAlgorithmParameterException(
                "The IV is empty; give the one that getIV() returned after the encryption."));
      }
    }
  }

  @Override
  CipherInput newInput() {
    data =
        isEncrypting()
            ? new SinglePartInput(plain -> stripIv(apply(plain)), size -> size + TAG_SIZE)
            : new SinglePartInput(this::decrypt, size -> Math.max(0, size - TAG_SIZE));
    return data;
  }

  /** Reports data that is too short for a tag as a wrong tag, as SunJCE does. */
  private byte[] decrypt(byte[] sealed) {
    try {
      return apply(sealed);
    } catch (HsmException e) {
      if (e.code() == ENCRYPTED_DATA_LEN_RANGE) {
        throw ExceptionMapping.withCause(new HsmException(AEAD_DECRYPT_FAILED, e.getMessage()), e);
      }
      throw e;
    }
  }

  @Override
  long mechanism() {
    return isEncrypting() ? CLOUDHSM_AES_GCM : AES_GCM;
  }

  @Override
  byte[] parameter() {
    return Parameters.gcm(isEncrypting() ? new byte[0] : iv, aad.toByteArray(), TAG_BITS);
  }

  @Override
  byte[] stripIv(byte[] sealed) {
    iv = Arrays.copyOf(sealed, IV_SIZE);
    encryptions++;
    unread = connection.observer().madeIv(hasOtherIv);
    return Arrays.copyOfRange(sealed, IV_SIZE, sealed.length);
  }

  @Override
  void onReadIv() {
    hasOtherIv = true;
    if (unread != null) {
      unread.run();
      unread = null;
      if (encryptions > 1) {
        connection.recordFinding("gcm-iv-not-read", "it reads only the last of several");
      }
      encryptions = 0;
    }
  }

  @Override
  void restart() {
    super.restart();
    aad.reset();
  }

  @Override
  protected void engineUpdateAAD(byte[] bytes, int offset, int length) {
    try {
      if (!data.isEmpty()) {
        throw Refusal.ofAnyProvider(
            new IllegalStateException(
                "Additional authenticated data comes before the data; update was called already."));
      }
      aad.write(bytes, offset, length);
    } catch (Exception e) {
      failures.record("updateAAD", e);
      throw e;
    }
  }

  @Override
  protected void engineUpdateAAD(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    engineUpdateAAD(bytes, 0, bytes.length);
  }

  @Override
  AlgorithmParameterSpec parameters() {
    return iv == null ? null : new GCMParameterSpec(TAG_BITS, iv);
  }

  @Override
  Class<? extends AlgorithmParameterSpec> parametersClass() {
    return GCMParameterSpec.class;
  }

  @Override
  int wrappedSize(int length) {
    return isEncrypting() ? length + TAG_SIZE : length;
  }
}
