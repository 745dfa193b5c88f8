package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import java.util.Map;

/** Creates the Java object for a key in the HSM. */
public final class KeyObjects {

  private static final Map<Long, String> SECRET_ALGORITHMS =
      Map.of(
          Attributes.TYPE_AES,
          "AES",
          Attributes.TYPE_DES3,
          "DESede",
          Attributes.TYPE_GENERIC_SECRET,
          "GenericSecret");

  /** Creates the object for one kind of key. */
  public interface Constructor {
    HsmKey create(Connection connection, long handle, Map<String, Object> attributes);
  }

  /**
   * The key classes that AWS names. They are in the provider's package, which this one must not
   * import.
   */
  public record ClassesOfAws(
      Constructor rsaPrivate,
      Constructor edwardsPrivate,
      Constructor edwardsPublic,
      Constructor mldsaPrivate,
      Constructor mldsaPublic) {}

  private static volatile ClassesOfAws classesOfAws;

  private KeyObjects() {}

  /** Sets the classes; the provider's class does so when it is loaded, before there is any key. */
  public static void use(ClassesOfAws classes) {
    classesOfAws = classes;
  }

  /** Creates the object for a new key; asks the engine for the key's attributes. */
  public static HsmKey of(Connection connection, long handle) {
    return of(connection, handle, attributesOfNew(connection, handle));
  }

  /**
   * Creates the object for a secret key with a specific algorithm name, such as {@code HmacSHA1}.
   */
  public static HsmSecretKey ofSecret(Connection connection, long handle, String algorithm) {
    return new HsmSecretKey(algorithm, connection, handle, attributesOfNew(connection, handle));
  }

  private static Map<String, Object> attributesOfNew(Connection connection, long handle) {
    Map<String, Object> attributes = connection.engine().attributes(handle);
    if (Boolean.FALSE.equals(attributes.get(Attributes.TOKEN))) {
      connection.observer().madeSessionKey(handle);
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
          ? classesOfAws.rsaPrivate().create(connection, handle, attributes)
          : new HsmRsaPublicKey(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_EC) {
      return isPrivate
          ? new HsmEcPrivateKey(connection, handle, attributes)
          : new HsmEcPublicKey(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_EC_EDWARDS) {
      return isPrivate
          ? classesOfAws.edwardsPrivate().create(connection, handle, attributes)
          : classesOfAws.edwardsPublic().create(connection, handle, attributes);
    }
    if (type == Attributes.TYPE_ML_DSA) {
      return isPrivate
          ? classesOfAws.mldsaPrivate().create(connection, handle, attributes)
          : classesOfAws.mldsaPublic().create(connection, handle, attributes);
    }

    throw new InternalException(
        String.format("The provider does not know the key type 0x%x.", type), null);
  }
}
