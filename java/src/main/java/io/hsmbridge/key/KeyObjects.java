package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmEdDSAPrivateKey;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmEdDSAPublicKey;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmMldsaPrivateKey;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmMldsaPublicKey;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmRsaPrivateCrtKey;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import java.util.Map;

/** Creates the Java object for a key in the HSM. */
public final class KeyObjects {

  private static final Map<Long, String> SECRET_ALGORITHMS =
      Map.of(Attributes.TYPE_AES, "AES", Attributes.TYPE_DES3, "DESede",
          Attributes.TYPE_GENERIC_SECRET, "GenericSecret");

  private KeyObjects() {}

  /** Creates the object for a new key; asks the engine for the key's attributes. */
  public static HsmKey of(Connection connection, long handle) {
    return of(connection, handle, attributesOfNew(connection, handle));
  }

  /** Creates the object for a secret key with a specific algorithm name, such as {@code HmacSHA1}. */
  public static HsmSecretKey ofSecret(Connection connection, long handle, String algorithm) {
    return new HsmSecretKey(algorithm, connection, handle, attributesOfNew(connection, handle));
  }

  private static Map<String, Object> attributesOfNew(Connection connection, long handle) {
    Map<String, Object> attributes = connection.engine().attributes(handle);
    if (Boolean.FALSE.equals(attributes.get(Attributes.TOKEN))) {
      connection.habits().madeSessionKey(handle);
    }
    return attributes;
  }

  /** Creates the object for a key whose attributes are already known. */
  public static HsmKey of(Connection connection, long handle, Map<String, Object> attributes) {
    long type = Values.number(attributes, Attributes.KEY_TYPE);
    if (SECRET_ALGORITHMS.containsKey(type)) {
      return new HsmSecretKey(SECRET_ALGORITHMS.get(type), connection, handle, attributes);
    }
    boolean isPrivate = Values.number(attributes, Attributes.CLASS) == Attributes.CLASS_PRIVATE_KEY;
    if (type == Attributes.TYPE_RSA) {
      return isPrivate
          ? new CloudHsmRsaPrivateCrtKey(connection, handle, attributes)
          : new HsmRsaPublicKey(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_EC) {
      return isPrivate
          ? new HsmEcPrivateKey(connection, handle, attributes)
          : new HsmEcPublicKey(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_EC_EDWARDS) {
      return isPrivate
          ? new CloudHsmEdDSAPrivateKey(connection, handle, attributes)
          : new CloudHsmEdDSAPublicKey(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_ML_DSA) {
      return isPrivate
          ? new CloudHsmMldsaPrivateKey(connection, handle, attributes)
          : new CloudHsmMldsaPublicKey(connection, handle, attributes);
    }
    throw new InternalException(String.format("The provider does not know the key type 0x%x.", type), null);
  }
}
