package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import io.hsmbridge.finding.ExtraMembers;
import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.KeySpec;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Attributes of one key: a template for a new key, the components of a key to import, or the
 * conditions of a search.
 *
 * <p>{@link #put} checks the Java type of a value; the HSM checks the value when the map is used.
 * Arrays are copied when you put or get them, except the constants of {@link EcParams}. A map is
 * not thread-safe.
 */
public class KeyAttributesMap implements AlgorithmParameterSpec, KeySpec {

  private final Map<KeyAttribute, Object> values = new EnumMap<>(KeyAttribute.class);

  /** Creates an empty map. */
  public KeyAttributesMap() {}

  /**
   * Creates an empty map for a purpose.
   *
   * @param profile has no effect here: the HSM checks the attributes when the map is used
   */
  public KeyAttributesMap(KeyAttributePermissiveProfile profile) {}

  /**
   * Copies a map. Later changes of one map do not reach the other.
   *
   * @param other the map to copy; null counts as an empty map
   */
  public KeyAttributesMap(KeyAttributesMap other) {
    ExtraMembers.called(KeyAttributesMap.class);
    merge(other);
  }

  /**
   * Returns the value of an attribute.
   *
   * @param attribute the attribute
   * @return the value, of the type in which it was put; null if it is not set, whatever its default
   *     is
   */
  public Object get(KeyAttribute attribute) {
    return copy(values.get(attribute));
  }

  /**
   * Sets the value of an attribute.
   *
   * @param attribute the attribute
   * @param value a value of a type that {@link KeyAttribute} lists for it
   * @return the previous value; null if there was none
   * @throws AddAttributeException if an argument is null, or the value has another type
   */
  public Object put(KeyAttribute attribute, Object value) throws AddAttributeException {
    if (attribute == null) {
      throw Outbox.failed(
          "KeyAttributesMap.put",
          Refusal.ofAnyProvider(
              new AddAttributeException("The attribute is null: use a constant of KeyAttribute.")));
    }
    if (!attribute.accepts(value)) {
      throw Outbox.failed(
          "KeyAttributesMap.put",
          Refusal.ofAnyProvider(
              new AddAttributeException(
                  "The attribute "
                      + attribute
                      + " takes a value of type "
                      + attribute.typeNames()
                      + ", not "
                      + Quoting.type(value)
                      + "."
                      + attribute.advice())));
    }
    noteIfExtra(value);
    return values.put(attribute, copy(value));
  }

  private static void noteIfExtra(Object value) {
    if (value instanceof MldsaAlgorithm) {
      ExtraMembers.used("provider.attributes.MldsaAlgorithm");
    } else if (value == KeyType.EC_EDWARDS) {
      ExtraMembers.used("KeyType.EC_EDWARDS");
    } else if (value == EcParams.EC_CURVE_PRIME224) {
      ExtraMembers.used("EcParams.EC_CURVE_PRIME224 or EC_CURVE_SECP224");
    }
  }

  /**
   * Copies all attributes of another map, whose values replace those of this map.
   *
   * @param other the map to copy from; null counts as an empty map
   * @throws AddAttributeException never: the other map has checked its values
   */
  public void putAll(KeyAttributesMap other) throws AddAttributeException {
    merge(other);
  }

  /**
   * Removes an attribute, so that its default applies, or a search ignores it.
   *
   * @param attribute the attribute
   * @return its value; null if it was not set
   */
  public Object remove(KeyAttribute attribute) {
    return values.remove(attribute);
  }

  /**
   * Two maps are equal if they have the same attributes with equal values; arrays are compared by
   * content.
   *
   * @param other any object, or null
   * @return whether it is an equal map; an {@code Integer} never equals a {@code Long}
   */
  @Override
  public boolean equals(Object other) {
    return other instanceof KeyAttributesMap map
        && Arrays.deepEquals(valuesInOrder(), map.valuesInOrder());
  }

  @Override
  public int hashCode() {
    return Arrays.deepHashCode(valuesInOrder());
  }

  /**
   * Returns the attributes with their values; for parts of private and secret keys, only their
   * names.
   *
   * @return such as <code>{LABEL=my key, VALUE=(hidden)}</code>
   */
  @Override
  public String toString() {
    return values.keySet().stream()
        .map(name -> name + "=" + (name.isSecret() ? "(hidden)" : text(values.get(name))))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  /** Like {@link #putAll}, without its exception. */
  final void merge(KeyAttributesMap other) {
    if (other != null) {
      other.values.forEach((attribute, value) -> values.put(attribute, copy(value)));
    }
  }

  private Object[] valuesInOrder() {
    return Arrays.stream(KeyAttribute.values()).map(values::get).toArray();
  }

  private static String text(Object value) {
    return value instanceof byte[] bytes
        ? "0x" + HexFormat.of().formatHex(bytes)
        : Quoting.printable(value);
  }

  private static Object copy(Object value) {
    boolean copied = value instanceof byte[] && !EcParams.isConstant(value);
    return copied ? ((byte[]) value).clone() : value;
  }
}
