package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.key.MldsaSet;
import io.hsmbridge.software.Software;
import io.hsmbridge.text.Quoting;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.List;

/**
 * Assembles private and public keys of one algorithm from their parts, and encodes them as PKCS#8 or
 * SubjectPublicKeyInfo, as the engine needs them. The JDK does the encoding.
 */
class KeyParts {

  static final KeyParts EDWARDS =
      new KeyParts("Ed25519", Attributes.TYPE_EC_EDWARDS, List.of("Ed25519", "EdDSA"));
  static final KeyParts MLDSA =
      new KeyParts("ML-DSA", Attributes.TYPE_ML_DSA, List.of(MldsaSet.keyAlgorithms()));

  final String algorithm;
  final long keyType;
  private final List<String> keyAlgorithms;

  /** Takes the name of the JDK's factory, the engine's number, and what {@code getAlgorithm} of a key may return. */
  KeyParts(String algorithm, long keyType, List<String> keyAlgorithms) {
    this.algorithm = algorithm;
    this.keyType = keyType;
    this.keyAlgorithms = keyAlgorithms;
  }

  final boolean isOf(String keyAlgorithm) {
    return keyAlgorithms.stream().anyMatch(name -> name.equalsIgnoreCase(keyAlgorithm));
  }

  /** Returns what reads the parts in a map; another object if the map says that the key has another type. */
  KeyParts reading(KeyAttributesMap map) {
    return this;
  }

  byte[] publicKey(KeyAttributesMap map) throws InvalidKeySpecException {
    return bytes(map, map.get(KeyAttribute.EC_POINT) == null ? KeyAttribute.VALUE : KeyAttribute.EC_POINT);
  }

  byte[] privateKey(KeyAttributesMap map) throws InvalidKeySpecException {
    return bytes(map, KeyAttribute.VALUE);
  }

  byte[] publicKey(KeySpec spec) throws InvalidKeySpecException {
    KeyFactory factory = software();
    try {
      return factory.generatePublic(spec).getEncoded();
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw unfit(e);
    }
  }

  byte[] privateKey(KeySpec spec) throws InvalidKeySpecException {
    KeyFactory factory = software();
    try {
      return factory.generatePrivate(spec).getEncoded();
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw unfit(e);
    }
  }

  /** Converts what the JDK throws; where it has a cause, the JDK's message begins with the name of its class. */
  private InvalidKeySpecException unfit(Exception e) {
    String why = (e.getCause() == null ? e : e.getCause()).getMessage();
    return new InvalidKeySpecException("These parts make no key for " + algorithm + ": " + why + ".", e);
  }

  final KeyFactory software() throws InvalidKeySpecException {
    try {
      return Software.keyFactory(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new InvalidKeySpecException(e.getMessage() + " Give the key encoded, as X.509 or PKCS#8.", e);
    }
  }

  static byte[] bytes(KeyAttributesMap map, KeyAttribute part) throws InvalidKeySpecException {
    Object value = part(map, part);
    if (!(value instanceof byte[])) {
      throw new InvalidKeySpecException(part + " of this key is a byte[], not " + Quoting.type(value) + ".");
    }
    return (byte[]) value;
  }

  static Object part(KeyAttributesMap map, KeyAttribute part) throws InvalidKeySpecException {
    Object value = map.get(part);
    if (value == null) {
      AttributeException cause =
          new AttributeException(
              "Attributes being specified are incomplete: Incomplete template. The key lacks " + part + ".", null);
      throw new InvalidKeySpecException(cause.getMessage(), cause);
    }
    return value;
  }
}
