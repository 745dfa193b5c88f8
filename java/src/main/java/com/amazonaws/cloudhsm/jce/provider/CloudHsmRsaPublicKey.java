package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.HsmPublicKey;
import java.math.BigInteger;
import java.security.interfaces.RSAPublicKey;
import java.util.Map;

/** An RSA public key in the HSM. */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmRsaPublicKey extends HsmPublicKey implements RSAPublicKey {

  private static final long serialVersionUID = 1L;

  private final transient BigInteger modulus;
  private final transient BigInteger publicExponent;

  CloudHsmRsaPublicKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("RSA", connection, handle, attributes);
    modulus = Values.integer(attributes, Attributes.MODULUS);
    publicExponent = Values.integer(attributes, Attributes.PUBLIC_EXPONENT);
  }

  @Override
  public BigInteger getModulus() {
    noteRead();
    return modulus;
  }

  @Override
  public BigInteger getPublicExponent() {
    noteRead();
    return publicExponent;
  }
}
