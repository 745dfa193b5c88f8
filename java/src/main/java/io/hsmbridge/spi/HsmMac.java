package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Hash;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.SoftwareKeys;
import java.io.ByteArrayOutputStream;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.MacSpi;
import javax.crypto.SecretKey;

/**
 * HMAC (FIPS 198-1) and AES-CMAC (NIST SP 800-38B). The HSM needs the whole message, so it is
 * buffered here.
 */
final class HsmMac extends MacSpi {

  private final Connection connection;
  private final Failures failures;
  private final long mechanism;
  private final int length;
  private final long keyType;
  private final ByteArrayOutputStream data = new ByteArrayOutputStream();
  private final Uses uses;
  private KeyInUse key;

  private HsmMac(Connection connection, long mechanism, int length, long keyType) {
    this.connection = connection;
    this.failures = new Failures(connection, "Mac");
    this.mechanism = mechanism;
    this.length = length;
    this.keyType = keyType;
    this.uses = new Uses(connection, "Mac");
  }

  static HsmMac hmac(Connection connection, Hash hash) {
    return new HsmMac(connection, hash.hmac, hash.size, Attributes.TYPE_GENERIC_SECRET);
  }

  static HsmMac cmac(Connection connection) {
    return new HsmMac(connection, Mechanisms.AES_CMAC, 16, Attributes.TYPE_AES);
  }

  @Override
  protected int engineGetMacLength() {
    return length;
  }

  @Override
  protected void engineInit(Key newKey, AlgorithmParameterSpec parameters)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    try {
      if (parameters != null) {
        throw Refusal.ofAnyProvider(
            new InvalidAlgorithmParameterException("This algorithm has no parameters."));
      }
      engineReset();
      key = KeyInUse.release(key);
      requireKind(newKey);
      key = new KeyInUse(connection, "Mac", newKey, Map.of(Attributes.KEY_TYPE, keyType));
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  @Override
  protected void engineUpdate(byte input) {
    engineUpdate(new byte[] {input}, 0, 1);
  }

  @Override
  protected void engineUpdate(byte[] input, int offset, int count) {
    try {
      update(input, offset, count);
    } catch (Exception e) {
      failures.record("update", e);
      throw e;
    }
  }

  private void update(byte[] input, int offset, int count) {
    int room = Engine.MAX_DATA - data.size();
    data.write(input, offset, Math.min(count, room));
    if (count > room) {
      // The engine refuses the buffered data if the algorithm has a lower limit.
      finish();
      throw Refusal.attach(
          "too-much-data",
          "DATA_LEN_RANGE",
          Work.NONE,
          new ProviderException(
              "The HSM authenticates at most " + Engine.MAX_DATA + " bytes in one piece.", null));
    }
  }

  @Override
  protected byte[] engineDoFinal() {
    try {
      return finish();
    } catch (Exception e) {
      failures.record("doFinal", e);
      throw e;
    }
  }

  private byte[] finish() {
    if (key == null) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException(
              "The message authentication code has no key: call init first."));
    }
    uses.finishes();
    try {
      return key.sign(mechanism, null, data.toByteArray());
    } catch (HsmException e) {
      throw ExceptionMapping.mac(e);
    } finally {
      engineReset();
    }
  }

  @Override
  protected void engineReset() {
    data.reset();
    if (key != null) {
      key.markFinished();
    }
  }

  /** Refuses keys of the HSM for other algorithms; software keys may have any name. */
  private void requireKind(Key candidate) throws InvalidKeyException {
    boolean cmac = keyType == Attributes.TYPE_AES;
    String algorithm = candidate instanceof HsmKey ? candidate.getAlgorithm() : "";
    boolean fits =
        algorithm.isEmpty() || (cmac ? algorithm.equals("AES") : !algorithm.equals("DESede"));
    if (!(candidate instanceof SecretKey) || !fits) {
      String message =
          "This algorithm needs a secret key for "
              + (cmac ? "AES" : "HMAC, GenericSecret or AES")
              + ", not "
              + SoftwareKeys.describe(candidate)
              + ".";
      if (candidate instanceof SecretKey) {
        throw Refusal.ofThisProvider(
            "a MAC with a key of another type", new InvalidKeyException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidKeyException(message));
    }
  }
}
