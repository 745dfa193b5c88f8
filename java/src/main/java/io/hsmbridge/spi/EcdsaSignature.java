package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.key.Curve;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.interfaces.ECKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECParameterSpec;

/**
 * ECDSA (FIPS 186-5, 6), with signatures as DER (RFC 3279) or as r and s of fixed length (IEEE
 * P1363).
 */
final class EcdsaSignature extends HsmSignature {

  private final boolean p1363;
  private ECKey key;

  EcdsaSignature(Connection connection, SignatureInput input, boolean p1363) {
    super(connection, Mechanisms.ECDSA, input, "EC", "ECDSA");
    this.p1363 = p1363;
  }

  @Override
  void requireKey(Key key) throws InvalidKeyException {
    super.requireKey(key);
    this.key = key instanceof ECKey ? (ECKey) key : null;
    if (p1363 && curve() == null) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "The curve of this key is unknown: it does not implement ECKey."));
    }
  }

  @Override
  byte[] encode(byte[] signature) {
    return p1363 ? EcdsaEncoding.toFixedLength(signature, orderBytes()) : signature;
  }

  @Override
  byte[] decode(byte[] signature) {
    if (p1363) {
      return signature.length == 2 * orderBytes() ? EcdsaEncoding.fromFixedLength(signature) : null;
    }
    return signature;
  }

  /** Accepts the key's curve, which some certificates repeat as parameters. */
  @Override
  void setParameters(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (!(parameters instanceof ECParameterSpec)) {
      super.setParameters(parameters);
    } else if (curve() != null
        && !Curve.ofParameters((ECParameterSpec) parameters).equals(Curve.ofParameters(curve()))) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "The signature's parameters name another curve than its key."));
    }
  }

  /** Read only when needed, because a key in the HSM checks its caller, which takes time. */
  private ECParameterSpec curve() {
    return key == null ? null : key.getParams();
  }

  private int orderBytes() {
    return (curve().getOrder().bitLength() + Byte.SIZE - 1) / Byte.SIZE;
  }
}
