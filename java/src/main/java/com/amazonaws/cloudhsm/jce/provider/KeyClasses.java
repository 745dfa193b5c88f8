package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.HsmKey;
import java.util.Map;

/**
 * The class of each kind of key. All are in this package, because programs recognise the keys of
 * AWS's provider by the name of their class.
 */
final class KeyClasses {

  private KeyClasses() {}

  /** Creates the object for a key with this algorithm name. */
  static HsmKey create(
      String algorithm, Connection connection, long handle, Map<String, Object> attributes) {
    boolean isPrivate = Values.number(attributes, Attributes.CLASS) == Attributes.CLASS_PRIVATE_KEY;
    return switch (algorithm) {
      case "RSA" ->
          isPrivate
              ? new CloudHsmRsaPrivateCrtKey(connection, handle, attributes)
              : new CloudHsmRsaPublicKey(connection, handle, attributes);
      case "EC" ->
          isPrivate
              ? new CloudHsmEcPrivateKey(connection, handle, attributes)
              : new CloudHsmEcPublicKey(connection, handle, attributes);
      case "EdDSA" ->
          isPrivate
              ? new CloudHsmEdDSAPrivateKey(connection, handle, attributes)
              : new CloudHsmEdDSAPublicKey(connection, handle, attributes);
      case "ML-DSA" ->
          isPrivate
              ? new CloudHsmMldsaPrivateKey(connection, handle, attributes)
              : new CloudHsmMldsaPublicKey(connection, handle, attributes);
      default -> new CloudHsmSecretKey(algorithm, connection, handle, attributes);
    };
  }
}
