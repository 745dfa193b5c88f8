package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmRsaPrivateKey;
import java.util.Map;

/** An RSA private key in the HSM. */
public final class CloudHsmRsaPrivateCrtKey extends HsmRsaPrivateKey {

  private static final long serialVersionUID = 1L;

  /**
   * For the provider only; programs get keys from a generator, a factory or a keystore.
   *
   * @param connection the session that has the key
   * @param handle the key's handle
   * @param attributes the key's attributes, as the engine returns them
   */
  public CloudHsmRsaPrivateCrtKey(Connection connection, long handle, Map<String, Object> attributes) {
    super(connection, handle, attributes);
  }
}
