package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import io.hsmbridge.text.Quoting;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.KeySpec;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Attributes of one key: a template for a new key, the components of a key to import, or the conditions of a search.
 *
 * <p>{@link #put} checks the Java type of a value; the HSM checks the value when the map is used. Arrays are copied on
 * their way in and out, except the constants of {@link EcParams}. Several threads must not use a map while one of them
 * changes it.
 */
public class KeyAttributesMap implements AlgorithmParameterSpec, KeySpec {

  private final Map<KeyAttribute, Object> values = new EnumMap<>(KeyAttribute.class);

  /** Makes an empty map. */
  public KeyAttributesMap() {}

  /**
   * Copies a map.
   *
   * @param other the map to copy; null for none
   */
  public KeyAttributesMap(KeyAttributesMap other) {
    merge(other);
  }

  /**
   * Returns the value of an attribute.
   *
   * @return its value, or null if the map has none
   */
  public Object get(KeyAttribute attribute) {
    return copy(values.get(attribute));
  }

  /**
   * Sets the value of an attribute.
   *
   * @param value its value, of a type that {@link KeyAttribute} names
   * @return the value that it had before, or null
   * @throws AddAttributeException if the attribute or the value is null, or the value has another type
   */
  public Object put(KeyAttribute attribute, Object value) throws AddAttributeException {
    if (attribute == null) {
      throw new AddAttributeException("The attribute is null: use a constant of KeyAttribute.");
    }
    if (!attribute.takes(value)) {
      throw new AddAttributeException(
          "The attribute " + attribute + " takes a value of type " + attribute.typeNames() + ", not "
              + Quoting.type(value) + ".");
    }
    return values.put(attribute, copy(value));
  }

  /**
   * Sets the values of all attributes of another map, in place of those that this one has.
   *
   * @param other the other map; null for none
   * @throws AddAttributeException never here; part of the signature, as for {@link #put}
   */
  public void putAll(KeyAttributesMap other) throws AddAttributeException {
    merge(other);
  }

  /**
   * Removes an attribute.
   *
   * @return the value that it had, or null
   */
  public Object remove(KeyAttribute attribute) {
    return values.remove(attribute);
  }

  /** Two maps are equal if they have the same attributes with equal values; arrays are compared by content. */
  @Override
  public boolean equals(Object other) {
    return other instanceof KeyAttributesMap map && Arrays.deepEquals(inOrder(), map.inOrder());
  }

  @Override
  public int hashCode() {
    return Arrays.deepHashCode(inOrder());
  }

  /** Returns the attributes with their values; for parts of private and secret keys, only their names. */
  @Override
  public String toString() {
    return values.keySet().stream()
        .map(name -> name + "=" + (name.isSecret() ? "(hidden)" : text(values.get(name))))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  /** As {@link #putAll}, without its exception. */
  final void merge(KeyAttributesMap other) {
    if (other != null) {
      other.values.forEach((attribute, value) -> values.put(attribute, copy(value)));
    }
  }

  /** Returns a value, or null, for each attribute that exists. */
  private Object[] inOrder() {
    return Arrays.stream(KeyAttribute.values()).map(values::get).toArray();
  }

  private static String text(Object value) {
    return value instanceof byte[] bytes ? "0x" + HexFormat.of().formatHex(bytes) : Quoting.printable(value);
  }

  private static Object copy(Object value) {
    boolean copied = value instanceof byte[] && !EcParams.isConstant(value);
    return copied ? ((byte[]) value).clone() : value;
  }
}
