package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.SoftwareKeys;
import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/** Signs and verifies with keys of the HSM; subclasses add parameters and encodings. */
class HsmSignature extends SignatureSpi {

  final Connection connection;
  final Failures failures;

  final Uses uses;

  private final long mechanism;
  private final List<String> keyAlgorithms;
  private final CRC32 checksum = new CRC32();
  private SignatureInput input;
  private KeyInUse key;
  private boolean started;

  /**
   * Messages name the first of the key algorithms. The input is null if the algorithm needs
   * parameters first.
   */
  HsmSignature(
      Connection connection, long mechanism, SignatureInput input, String... keyAlgorithms) {
    this.connection = connection;
    this.failures = new Failures(connection, "Signature");
    this.mechanism = mechanism;
    this.input = input;
    this.keyAlgorithms = List.of(keyAlgorithms);
    this.uses = new Uses(connection, "Signature");
  }

  void requireKey(Key candidate) throws InvalidKeyException {
    String algorithm = candidate == null ? "" : String.valueOf(candidate.getAlgorithm());
    if (keyAlgorithms.stream().noneMatch(algorithm::equalsIgnoreCase)) {
      String message =
          "This signature needs a key for "
              + keyAlgorithms.get(0)
              + ", not "
              + SoftwareKeys.describe(candidate)
              + ".";
      if (candidate instanceof RSAKey && keyAlgorithms.contains("RSA")) {
        throw Refusal.ofThisProvider("a key for RSASSA-PSS", new InvalidKeyException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidKeyException(message));
    }
  }

  /** Checks a key's attributes in the HSM. */
  void requireAttributes(KeyInUse candidate) throws InvalidKeyException {}

  /** Returns the mechanism's parameter, or null if it has none. */
  byte[] parameter() {
    return null;
  }

  /** Converts the engine's signature into the algorithm's. */
  byte[] encode(byte[] signature) {
    return signature;
  }

  /** Converts the algorithm's signature into the engine's; returns null if it cannot be valid. */
  byte[] decode(byte[] signature) {
    return signature;
  }

  final void setInput(SignatureInput next) {
    input = next;
  }

  @Override
  protected final void engineInitSign(PrivateKey privateKey) throws InvalidKeyException {
    try {
      use(privateKey);
    } catch (Exception e) {
      failures.recordInit("initSign", e, privateKey);
      throw e;
    }
  }

  @Override
  protected final void engineInitVerify(PublicKey publicKey) throws InvalidKeyException {
    try {
      use(publicKey);
    } catch (Exception e) {
      failures.recordInit("initVerify", e, publicKey);
      throw e;
    }
  }

  private void use(Key candidate) throws InvalidKeyException {
    if (input != null) {
      input.reset();
    }
    started = false;
    checksum.reset();
    key = KeyInUse.release(key);

    requireKey(candidate);
    KeyInUse next = new KeyInUse(connection, "Signature", candidate, Map.of());
    try {
      requireAttributes(next);
      key = next;
    } finally {
      if (key == null) {
        KeyInUse.release(next);
      }
    }

    uses.onUse.run();
  }

  @Override
  protected final void engineUpdate(byte b) throws SignatureException {
    engineUpdate(new byte[] {b}, 0, 1);
  }

  @Override
  protected final void engineUpdate(byte[] data, int offset, int length) throws SignatureException {
    try {
      input().update(data, offset, length);
      checksum.update(data, offset, length);
      started = true;
    } catch (Exception e) {
      failures.record("update", e);
      throw e;
    }
  }

  @Override
  protected final void engineUpdate(ByteBuffer data) {
    try {
      input();
    } catch (SignatureException e) {
      throw failures.record("update", new ProviderException(e.getMessage(), e));
    }
    super.engineUpdate(data);
  }

  @Override
  protected final byte[] engineSign() throws SignatureException {
    try {
      return sign();
    } catch (Exception e) {
      failures.record("sign", e);
      throw e;
    }
  }

  private byte[] sign() throws SignatureException {
    // The high bit keeps it from being 0, which stands for unknown data.
    long message = 1L << Integer.SIZE | checksum.getValue();
    byte[] data = finish();
    try {
      connection.observer().beginsSignature(message);
      return encode(key.sign(mechanism, parameter(), data));
    } catch (HsmException e) {
      decideIfTooLong(e, data, "sign");
      failures.recordFinding(e); // first, because the message is noted for the latest refusal
      connection.observer().failedSignature(message);
      throw ExceptionMapping.signature(e);
    } catch (IllegalStateException e) {
      throw new SignatureException(e.getMessage(), e);
    }
  }

  @Override
  protected final boolean engineVerify(byte[] signature) throws SignatureException {
    try {
      return verify(signature);
    } catch (Exception e) {
      failures.record("verify", e);
      throw e;
    }
  }

  private boolean verify(byte[] signature) throws SignatureException {
    byte[] data = finish();
    byte[] decoded = decode(signature);
    if (decoded == null) {
      return false;
    }

    try {
      return key.finish(
          handle -> {
            connection.engine().verify(handle, mechanism, parameter(), data, decoded);
            return true;
          });
    } catch (HsmException e) {
      if (e.code() == ReturnCodes.SIGNATURE_INVALID) {
        return false;
      }
      decideIfTooLong(e, data, "verify");
      throw ExceptionMapping.signature(e);
    } catch (IllegalStateException e) {
      throw new SignatureException(e.getMessage(), e);
    }
  }

  /** Decides the refusal of data that fit into no request, and so have not reached the engine. */
  private static void decideIfTooLong(HsmException refusal, byte[] data, String operation) {
    if (data.length > Engine.MAX_DATA) {
      Refusal.attach("too-much-data", "DATA_LEN_RANGE", new Work(operation, 0), refusal);
    }
  }

  private SignatureInput input() throws SignatureException {
    if (input == null) {
      throw Refusal.ofAnyProvider(
          new SignatureException(
              "Parameters required for RSASSA-PSS signatures: call setParameter first."));
    }
    return input;
  }

  private byte[] finish() throws SignatureException {
    uses.finishes();
    started = false;
    checksum.reset();
    byte[] data = input().finish();
    if (key == null) {
      throw Refusal.ofAnyProvider(
          new SignatureException("The signature has no key: call initSign or initVerify first."));
    }
    return data;
  }

  /** Accepts the algorithm's parameters; most algorithms have none. */
  void setParameters(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (parameters != null) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException("This signature algorithm has no parameters."));
    }
  }

  @Override
  protected final void engineSetParameter(AlgorithmParameterSpec parameters)
      throws InvalidAlgorithmParameterException {
    try {
      if (started && engineGetParameters() != null) {
        throw Refusal.ofAnyProvider(
            new ProviderException(
                "Cannot set parameters during operations: data was given already."));
      }
      setParameters(parameters);
    } catch (Exception e) {
      failures.recordInit("setParameter", e, null);
      throw e;
    }
  }

  @Override
  protected AlgorithmParameters engineGetParameters() {
    return null;
  }

  @Deprecated
  @Override
  protected final void engineSetParameter(String name, Object value) {
    throw failures.record(
        "setParameter",
        Refusal.ofAnyProvider(
            new InvalidParameterException(
                "Parameters are set as an AlgorithmParameterSpec, not by name.")));
  }

  @Deprecated
  @Override
  protected final Object engineGetParameter(String name) {
    throw failures.record(
        "getParameter",
        Refusal.ofAnyProvider(
            new InvalidParameterException(
                "getParameters() returns the parameters; they have no names.")));
  }
}
