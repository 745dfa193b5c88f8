package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmPublicKey;
import java.math.BigInteger;
import java.security.interfaces.EdECPublicKey;
import java.security.spec.EdECPoint;
import java.security.spec.NamedParameterSpec;
import java.util.Map;

/** An Ed25519 public key in the HSM. */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmEdDSAPublicKey extends HsmPublicKey implements EdECPublicKey {

  private static final long serialVersionUID = 1L;
  private static final int SIZE = 32;

  CloudHsmEdDSAPublicKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("EdDSA", connection, handle, attributes);
  }

  @Override
  public NamedParameterSpec getParams() {
    return NamedParameterSpec.ED25519;
  }

  /**
   * Reads the end of the encoding: y in little-endian order, its highest bit that of x (RFC 8032,
   * 5.1.2).
   */
  @Override
  public EdECPoint getPoint() {
    byte[] info = getEncoded();
    byte[] y = new byte[SIZE];
    for (int i = 0; i < SIZE; i++) {
      y[i] = info[info.length - 1 - i];
    }
    boolean xIsOdd = y[0] < 0;
    y[0] &= 0x7F;
    return new EdECPoint(xIsOdd, new BigInteger(1, y));
  }
}
