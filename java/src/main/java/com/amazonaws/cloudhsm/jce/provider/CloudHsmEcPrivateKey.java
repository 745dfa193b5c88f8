package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.Curve;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.ProviderSelectionGuard;
import java.math.BigInteger;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECParameterSpec;
import java.util.Map;

/** An EC private key in the HSM; the scalar is null unless the HSM returns the key in clear. */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmEcPrivateKey extends HsmKey implements ECPrivateKey {

  private static final long serialVersionUID = 1L;

  private final transient Curve curve;

  CloudHsmEcPrivateKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("EC", connection, handle, attributes);
    curve = Curve.ofDer(Values.bytes(attributes, Attributes.EC_PARAMS));
  }

  /**
   * Throws an exception for other providers while JCA chooses one, see {@link
   * ProviderSelectionGuard}.
   */
  @Override
  public ECParameterSpec getParams() {
    ProviderSelectionGuard.check(this);
    return curve.parameters();
  }

  @Override
  public BigInteger getS() {
    return secretPart("EC", ECPrivateKey.class, ECPrivateKey::getS);
  }
}
