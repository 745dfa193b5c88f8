package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.Curve;
import io.hsmbridge.key.HsmPublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.util.Map;

/** An EC public key in the HSM. */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmEcPublicKey extends HsmPublicKey implements ECPublicKey {

  private static final long serialVersionUID = 1L;

  private final transient Curve curve;

  CloudHsmEcPublicKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("EC", connection, handle, attributes);
    curve = Curve.ofDer(Values.bytes(attributes, Attributes.EC_PARAMS));
  }

  @Override
  public ECPoint getW() {
    return curve.point(getEncoded());
  }

  @Override
  public ECParameterSpec getParams() {
    return curve.parameters();
  }
}
