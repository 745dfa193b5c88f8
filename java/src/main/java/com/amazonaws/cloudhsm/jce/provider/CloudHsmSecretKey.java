package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmKey;
import java.util.Map;
import javax.crypto.SecretKey;

/** A secret key in the HSM. */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmSecretKey extends HsmKey implements SecretKey {

  private static final long serialVersionUID = 1L;

  CloudHsmSecretKey(
      String algorithm, Connection connection, long handle, Map<String, Object> attributes) {
    super(algorithm, connection, handle, attributes);
  }
}
