package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.MldsaSet;
import io.hsmbridge.software.Software;
import io.hsmbridge.text.AttributeValues;
import io.hsmbridge.text.Quoting;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.List;

/**
 * Encodes keys of one algorithm from their components, as the PKCS#8 or SubjectPublicKeyInfo that
 * the engine needs.
 */
class KeyEncoder {

  static final KeyEncoder EDWARDS =
      new KeyEncoder("Ed25519", Attributes.TYPE_EC_EDWARDS, List.of("Ed25519", "EdDSA"));
  static final KeyEncoder MLDSA =
      new KeyEncoder("ML-DSA", Attributes.TYPE_ML_DSA, List.of(MldsaSet.keyAlgorithms()));

  final String algorithm;
  final long keyType;
  private final List<String> keyAlgorithms;

  /**
   * The algorithm is the name of the JDK's factory; key algorithms are possible results of {@code
   * getAlgorithm}.
   */
  KeyEncoder(String algorithm, long keyType, List<String> keyAlgorithms) {
    this.algorithm = algorithm;
    this.keyType = keyType;
    this.keyAlgorithms = keyAlgorithms;
  }

  final boolean accepts(String keyAlgorithm) {
    return keyAlgorithms.stream().anyMatch(name -> name.equalsIgnoreCase(keyAlgorithm));
  }

  /** Returns the encoder for a map: another one if the map names another key type. */
  KeyEncoder forAttributes(KeyAttributesMap map) {
    return this;
  }

  byte[] publicKey(KeyAttributesMap map) throws InvalidKeySpecException {
    return bytes(
        map, map.get(KeyAttribute.EC_POINT) == null ? KeyAttribute.VALUE : KeyAttribute.EC_POINT);
  }

  byte[] privateKey(KeyAttributesMap map) throws InvalidKeySpecException {
    return bytes(map, KeyAttribute.VALUE);
  }

  byte[] publicKey(KeySpec spec) throws InvalidKeySpecException {
    KeyFactory factory = software();
    try {
      return factory.generatePublic(spec).getEncoded();
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw invalidSpec(e);
    }
  }

  byte[] privateKey(KeySpec spec) throws InvalidKeySpecException {
    KeyFactory factory = software();
    try {
      return factory.generatePrivate(spec).getEncoded();
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw invalidSpec(e);
    }
  }

  /**
   * Converts the JDK's exception. Uses the cause's message, because the outer one starts with a
   * class name.
   */
  private InvalidKeySpecException invalidSpec(Exception e) {
    String reason = (e.getCause() == null ? e : e.getCause()).getMessage();
    return new InvalidKeySpecException(
        "These parts are not a valid key for " + algorithm + ": " + reason + ".", e);
  }

  final KeyFactory software() throws InvalidKeySpecException {
    try {
      return Software.keyFactory(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new InvalidKeySpecException(
          e.getMessage() + " Give the key encoded, as X.509 or PKCS#8.", e);
    }
  }

  static byte[] bytes(KeyAttributesMap map, KeyAttribute part) throws InvalidKeySpecException {
    Object value = part(map, part);
    if (!(value instanceof byte[])) {
      throw Refusal.attach(
          "refused-attribute",
          part.name(),
          Work.IMPORT,
          new InvalidKeySpecException(
              part + " of this key is a byte[], not " + Quoting.type(value) + "."));
    }
    return (byte[]) value;
  }

  static Object part(KeyAttributesMap map, KeyAttribute part) throws InvalidKeySpecException {
    Object value = map.get(part);
    if (value == null) {
      AttributeException cause = incomplete(part);
      throw new InvalidKeySpecException(cause.getMessage(), cause);
    }
    return value;
  }

  static AttributeException incomplete(KeyAttribute missing) {
    return Refusal.attach(
        "refused-attribute",
        missing.name(),
        Work.IMPORT,
        new AttributeException(
            "Attributes being specified are incomplete: Incomplete template. The key lacks "
                + missing
                + "."
                + AttributeValues.advice(missing.name()),
            null));
  }
}
