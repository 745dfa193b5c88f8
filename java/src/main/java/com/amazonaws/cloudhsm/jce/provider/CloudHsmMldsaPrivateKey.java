package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmKey;
import java.security.PrivateKey;
import java.util.Map;

/** An ML-DSA private key (FIPS 204) in the HSM. */
public final class CloudHsmMldsaPrivateKey extends HsmKey implements PrivateKey {

  private static final long serialVersionUID = 1L;

  /**
   * For the provider only; programs get keys from a generator, a factory or a keystore.
   *
   * @param connection the session that has the key
   * @param handle the key's handle
   * @param attributes the key's attributes, as the engine returns them
   */
  public CloudHsmMldsaPrivateKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("ML-DSA", connection, handle, attributes);
  }
}
