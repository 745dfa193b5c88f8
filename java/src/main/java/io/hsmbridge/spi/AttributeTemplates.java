package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.Curve;
import io.hsmbridge.key.MldsaSet;
import io.hsmbridge.key.SoftwareKeys;
import io.hsmbridge.text.AttributeValues;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.crypto.Cipher;

/**
 * Converts the attribute maps of the public API into templates for the engine, which decides what
 * is allowed.
 */
final class AttributeTemplates {

  /** The message for {@code EC_PARAMS} of a curve that the HSM lacks. */
  private static final String UNKNOWN_CURVE =
      Curve.unknown("with these EC_PARAMS") + AttributeValues.CURVES;

  private static final Map<KeyType, Long> TYPES =
      Map.of(
          KeyType.AES, Attributes.TYPE_AES,
          KeyType.DESEDE, Attributes.TYPE_DES3,
          KeyType.EC, Attributes.TYPE_EC,
          KeyType.EC_EDWARDS, Attributes.TYPE_EC_EDWARDS,
          KeyType.GENERIC_SECRET, Attributes.TYPE_GENERIC_SECRET,
          KeyType.RSA, Attributes.TYPE_RSA,
          KeyType.MLDSA, Attributes.TYPE_ML_DSA);

  private static final Map<ObjectClassType, Long> CLASSES =
      Map.of(
          ObjectClassType.PUBLIC_KEY, Attributes.CLASS_PUBLIC_KEY,
          ObjectClassType.PRIVATE_KEY, Attributes.CLASS_PRIVATE_KEY,
          ObjectClassType.SECRET_KEY, Attributes.CLASS_SECRET_KEY);

  /** Parts of a private or secret key. */
  private static final Set<KeyAttribute> SECRET =
      EnumSet.of(
          KeyAttribute.VALUE,
          KeyAttribute.PRIVATE_EXPONENT,
          KeyAttribute.PRIME_P,
          KeyAttribute.PRIME_Q,
          KeyAttribute.PRIME_EXPONENT_P,
          KeyAttribute.PRIME_EXPONENT_Q,
          KeyAttribute.CRT_COEFFICIENT);

  /** Attributes that the engine computes when it generates a key. */
  private static final Set<KeyAttribute> COMPONENTS =
      plus(SECRET, KeyAttribute.MODULUS, KeyAttribute.EC_POINT);

  private AttributeTemplates() {}

  private static Set<KeyAttribute> plus(Set<KeyAttribute> set, KeyAttribute... more) {
    Set<KeyAttribute> all = EnumSet.copyOf(set);
    Collections.addAll(all, more);
    return all;
  }

  /**
   * Creates a template for a key to generate, unwrap or derive. Throws for an invalid size or
   * curve, and for key components, such as {@code EC_POINT} or {@code VALUE}.
   */
  static Map<String, Object> of(KeyAttributesMap map) throws InvalidAlgorithmParameterException {
    for (KeyAttribute component : COMPONENTS) {
      if (map != null && map.get(component) != null) {
        AddAttributeException cause =
            Refusal.attach(
                "refused-attribute",
                component.name(),
                new AddAttributeException(
                    "Unsupported Attribute: "
                        + component
                        + " is computed when a key is generated, unwrapped or derived; leave it out."));
        throw new InvalidAlgorithmParameterException(cause.getMessage(), cause);
      }
    }
    return withoutComponents(map);
  }

  /**
   * Creates a template for a key to import, with its encoding as the attribute {@code name}.
   * Refuses another class or type. The engine compares the size, curve and parameter set with the
   * key.
   */
  static Map<String, Object> forImport(
      KeyAttributesMap map, long keyClass, long keyType, String name, byte[] encoded)
      throws InvalidKeySpecException {
    try {
      Map<String, Object> template = withoutComponents(map);
      if (keyType == Attributes.TYPE_EC_EDWARDS) {
        replaceEcWithEdwards(template);
      }
      putExpected(template, Attributes.CLASS, keyClass);
      putExpected(template, Attributes.KEY_TYPE, keyType);
      template.put(name, encoded);
      return template;
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.during(Work.importOf(encoded), new InvalidKeySpecException(e.getMessage(), e));
    }
  }

  /**
   * Adds class and type to a result of {@link #of}, from the arguments of {@link Cipher#unwrap}.
   */
  static Map<String, Object> forUnwrapping(
      Map<String, Object> attributes, String algorithm, int kind)
      throws NoSuchAlgorithmException, InvalidKeyException {

    boolean secret = kind == Cipher.SECRET_KEY;
    Optional<Long> type =
        secret
            ? SecretAlgorithm.ofName(algorithm).map(known -> known.keyType)
            : Optional.ofNullable(algorithm).map(SoftwareKeys.PAIR_TYPES::get);
    if (type.isEmpty()) {
      throw Refusal.attach(
          "unsupported-key",
          String.valueOf(algorithm),
          new NoSuchAlgorithmException(
              "The HSM has no "
                  + (secret ? "secret" : "private")
                  + " keys for "
                  + algorithm
                  + ". It unwraps "
                  + Arrays.stream(SecretAlgorithm.values())
                      .map(known -> known.standardName)
                      .collect(Collectors.joining(", "))
                  + " as secret, and "
                  + String.join(", ", SoftwareKeys.PAIR_TYPES.keySet())
                  + " as private keys."));
    }

    Map<String, Object> template = new HashMap<>(attributes);
    try {
      putExpected(
          template,
          Attributes.CLASS,
          secret ? Attributes.CLASS_SECRET_KEY : Attributes.CLASS_PRIVATE_KEY);
      putExpected(template, Attributes.KEY_TYPE, type.get());
    } catch (InvalidAlgorithmParameterException e) {
      throw new InvalidKeyException(e.getMessage(), e);
    }
    return template;
  }

  /** Sets an attribute whose value is known; throws if the caller has given another value. */
  static void putExpected(Map<String, Object> template, String name, long value)
      throws InvalidAlgorithmParameterException {
    Object previous = template.put(name, value);
    if (previous != null && !previous.equals(value)) {
      throw Refusal.attach(
          "refused-attribute",
          name,
          new InvalidAlgorithmParameterException(
              (name.equals(Attributes.CLASS) ? KeyAttribute.OBJECT_CLASS : name)
                  + " in the attributes is not that of the key; leave it out, or use "
                  + constant(name, value)
                  + "."));
    }
  }

  /** Returns the constant of AWS's jar for a class or a type of the engine. */
  private static String constant(String name, long value) {
    if (name.equals(Attributes.CLASS)) {
      return "ObjectClassType." + keyOf(CLASSES, value);
    }
    return "KeyType." + (value == Attributes.TYPE_EC_EDWARDS ? KeyType.EC : keyOf(TYPES, value));
  }

  private static <K> K keyOf(Map<K, Long> constants, long value) {
    return constants.keySet().stream()
        .filter(each -> constants.get(each) == value)
        .findAny()
        .orElseThrow();
  }

  /**
   * Corrects the type of an Ed25519 key: callers may use {@code KeyType.EC}, but the engine has a
   * separate type.
   */
  static void replaceEcWithEdwards(Map<String, Object> template) {
    template.replace(Attributes.KEY_TYPE, Attributes.TYPE_EC, Attributes.TYPE_EC_EDWARDS);
  }

  /**
   * Creates a template for a search; allows {@code MODULUS} and {@code EC_POINT}, but no secret
   * components.
   */
  static Map<String, Object> forSearch(KeyAttributesMap map) throws InvalidKeySpecException {
    for (KeyAttribute secret : SECRET) {
      if (map != null && map.get(secret) != null) {
        throw Refusal.ofThisProvider(
            "a search by a secret attribute",
            new InvalidKeySpecException(
                "Keys cannot be searched by "
                    + secret
                    + ", which is secret. Search by public attributes, such"
                    + " as LABEL, KEY_TYPE or MODULUS."));
      }
    }

    try {
      Map<String, Object> template = withoutComponents(map);
      if (map != null && map.get(KeyAttribute.MODULUS) != null) {
        template.put(Attributes.MODULUS, unsigned((byte[]) map.get(KeyAttribute.MODULUS)));
      }
      if (map != null && map.get(KeyAttribute.EC_POINT) != null) {
        addPoint(template, map);
      }
      return template;
    } catch (InvalidAlgorithmParameterException e) {
      throw new InvalidKeySpecException(e.getMessage(), e);
    }
  }

  private static Map<String, Object> withoutComponents(KeyAttributesMap map)
      throws InvalidAlgorithmParameterException {
    Map<String, Object> template = new HashMap<>();
    for (KeyAttribute attribute : KeyAttribute.values()) {
      Object value = map == null || COMPONENTS.contains(attribute) ? null : map.get(attribute);
      if (value != null) {
        template.put(name(attribute), value(attribute, value));
      }
    }
    return template;
  }

  /** Returns the engine's name of an attribute, that of PKCS#11; most are the same. */
  private static String name(KeyAttribute attribute) {
    return switch (attribute) {
      case SIZE -> Attributes.VALUE_LEN;
      case OBJECT_CLASS -> Attributes.CLASS;
      case MLDSA_ALGORITHM -> Attributes.PARAMETER_SET;
      default -> attribute.name();
    };
  }

  private static Object value(KeyAttribute attribute, Object value)
      throws InvalidAlgorithmParameterException {
    return switch (attribute) {
      case SIZE -> bytesOfBits(((Number) value).longValue());
      case MODULUS_BITS -> checkBits(attribute, ((Number) value).longValue());
      case KEY_TYPE -> TYPES.get(value);
      case OBJECT_CLASS -> CLASSES.get(value);
      // The constants of both enums have the same names, such as MlDsa44.
      case MLDSA_ALGORITHM ->
          MldsaSet.valueOf(((Enum<?>) value).name().replace("MlDsa", "ML_DSA_")).number;
      case LABEL -> checkText(attribute, (String) value);
      case ID ->
          value instanceof String text
              ? checkText(attribute, text).getBytes(StandardCharsets.UTF_8)
              : value;
      case PUBLIC_EXPONENT -> unsigned((byte[]) value);
      case EC_PARAMS ->
          value instanceof ECParameterSpec parameters ? curve(parameters).der() : value;
      default -> value;
    };
  }

  /** Refuses half a surrogate pair, for which {@code getBytes} would write a question mark. */
  private static String checkText(KeyAttribute attribute, String text)
      throws InvalidAlgorithmParameterException {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw Refusal.ofThisProvider(
          "text that is not Unicode",
          new InvalidAlgorithmParameterException(
              attribute
                  + " is not valid Unicode: it has half a surrogate pair. Use a String of whole characters"
                  + (attribute == KeyAttribute.ID ? ", or a byte[]." : ".")));
    }
    return text;
  }

  private static long bytesOfBits(long bits) throws InvalidAlgorithmParameterException {
    if (bits % Byte.SIZE != 0) {
      throw Refusal.attach(
          "refused-attribute",
          "SIZE",
          new InvalidAlgorithmParameterException(
              "SIZE is a number of bits and a multiple of 8, not "
                  + bits
                  + "."
                  + AttributeValues.advice("SIZE")));
    }
    return checkBits(KeyAttribute.SIZE, bits) / Byte.SIZE;
  }

  private static long checkBits(KeyAttribute attribute, long bits)
      throws InvalidAlgorithmParameterException {
    if (bits <= 0) {
      throw Refusal.attach(
          "refused-attribute",
          attribute.name(),
          new InvalidAlgorithmParameterException(
              attribute
                  + " is a positive number of bits, not "
                  + bits
                  + "."
                  + AttributeValues.advice(attribute.name())));
    }
    return bits;
  }

  private static Curve curve(ECParameterSpec parameters) throws InvalidAlgorithmParameterException {
    return Curve.ofParameters(parameters)
        .orElseThrow(
            () ->
                Refusal.attach(
                    "unsupported-key",
                    "CURVE_NOT_SUPPORTED",
                    new InvalidAlgorithmParameterException(UNKNOWN_CURVE)));
  }

  private static void addPoint(Map<String, Object> template, KeyAttributesMap map)
      throws InvalidKeySpecException {
    Object point = map.get(KeyAttribute.EC_POINT);
    if (point instanceof byte[]) {
      template.put(Attributes.PUBLIC_KEY_INFO, point);
      return;
    }
    Object parameters = template.get(Attributes.EC_PARAMS);
    if (parameters == null) {
      throw Refusal.ofThisProvider(
          "a search by EC_POINT without EC_PARAMS",
          new InvalidKeySpecException(
              "A search by EC_POINT needs EC_PARAMS too." + AttributeValues.CURVES));
    }
    Curve curve =
        Curve.ofEncoding((byte[]) parameters)
            .orElseThrow(
                () ->
                    Refusal.attach(
                        "unsupported-key",
                        "CURVE_NOT_SUPPORTED",
                        new InvalidKeySpecException(UNKNOWN_CURVE)));
    template.put(Attributes.PUBLIC_KEY_INFO, curve.publicKey((ECPoint) point));
  }

  /** Removes leading zeros, which {@code BigInteger.toByteArray} may add. */
  private static byte[] unsigned(byte[] value) {
    byte[] signed = new BigInteger(1, value).toByteArray();
    return signed.length > 1 && signed[0] == 0
        ? Arrays.copyOfRange(signed, 1, signed.length)
        : signed;
  }
}
