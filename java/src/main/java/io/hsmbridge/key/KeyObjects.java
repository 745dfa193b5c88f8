package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.finding.Refusal;
import java.util.Map;
import javax.crypto.SecretKey;

/** Creates the Java object for a key in the HSM. */
public final class KeyObjects {

  private static final Map<Long, String> ALGORITHMS =
      Map.ofEntries(
          Map.entry(Attributes.TYPE_AES, "AES"),
          Map.entry(Attributes.TYPE_DES3, "DESede"),
          Map.entry(Attributes.TYPE_GENERIC_SECRET, "GenericSecret"),
          Map.entry(Attributes.TYPE_RSA, "RSA"),
          Map.entry(Attributes.TYPE_EC, "EC"),
          Map.entry(Attributes.TYPE_EC_EDWARDS, "EdDSA"),
          Map.entry(Attributes.TYPE_ML_DSA, "ML-DSA"));

  /** The classes of keys. They are in the provider's package, which this one must not import. */
  public interface Classes {
    HsmKey create(
        String algorithm, Connection connection, long handle, Map<String, Object> attributes);
  }

  private static volatile Classes classes;

  private KeyObjects() {}

  /** Sets the classes; the provider's class does so when it is loaded, before there is any key. */
  public static void use(Classes ofProvider) {
    classes = ofProvider;
  }

  /** Creates the object for a new key; asks the engine for the key's attributes. */
  public static HsmKey of(Connection connection, long handle) {
    CallSite site = CallSite.current();
    Map<String, Object> attributes = connection.observer().madeKey(handle, site);
    return KeyOrigin.give(of(connection, handle, attributes), site);
  }

  /**
   * Creates the object for a secret key with a specific algorithm name, such as {@code HmacSHA1}.
   */
  public static SecretKey ofSecret(Connection connection, long handle, String algorithm) {
    CallSite site = CallSite.current();
    Map<String, Object> attributes = connection.observer().madeKey(handle, site);
    return (SecretKey)
        KeyOrigin.give(classes.create(algorithm, connection, handle, attributes), site);
  }

  /** Creates the object for a key whose attributes are already known. */
  public static HsmKey of(Connection connection, long handle, Map<String, Object> attributes) {
    long type = Values.number(attributes, Attributes.KEY_TYPE);
    String algorithm = ALGORITHMS.get(type);
    if (algorithm == null) {
      throw Refusal.malfunction(
          new InternalException(
              String.format("The provider does not know the key type 0x%x.", type), null));
    }
    return classes.create(algorithm, connection, handle, attributes);
  }
}
