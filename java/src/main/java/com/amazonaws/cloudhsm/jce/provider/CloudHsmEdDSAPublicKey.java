package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmEdwardsPublicKey;
import java.util.Map;

/** An Ed25519 public key in the HSM. */
public final class CloudHsmEdDSAPublicKey extends HsmEdwardsPublicKey {

  private static final long serialVersionUID = 1L;

  /**
   * For the provider only; programs get keys from a generator, a factory or a keystore.
   *
   * @param connection the session that has the key
   * @param handle the key's handle
   * @param attributes the key's attributes, as the engine returns them
   */
  public CloudHsmEdDSAPublicKey(Connection connection, long handle, Map<String, Object> attributes) {
    super(connection, handle, attributes);
  }
}
