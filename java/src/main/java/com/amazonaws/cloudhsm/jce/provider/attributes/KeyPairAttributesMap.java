package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.AlgorithmParameterSpec;

/** The attributes of the public and the private key of a new key pair. */
public class KeyPairAttributesMap implements AlgorithmParameterSpec {

  private final KeyAttributesMap publicMap;
  private final KeyAttributesMap privateMap;

  /** Creates two empty maps. */
  public KeyPairAttributesMap() {
    this(null, null);
  }

  /** Copies the attributes of the public and the private key; null counts as an empty map. */
  public KeyPairAttributesMap(KeyAttributesMap publicMap, KeyAttributesMap privateMap) {
    this.publicMap = new KeyAttributesMap(publicMap);
    this.privateMap = new KeyAttributesMap(privateMap);
  }

  /** Returns the attributes of the public key. This is not a copy: changes take effect. */
  public KeyAttributesMap getPublic() {
    return publicMap;
  }

  /** Returns the attributes of the private key. This is not a copy: changes take effect. */
  public KeyAttributesMap getPrivate() {
    return privateMap;
  }

  /** Like {@link KeyAttributesMap#get}, for the public key. */
  public Object getPublic(KeyAttribute attribute) {
    return publicMap.get(attribute);
  }

  /** Like {@link KeyAttributesMap#get}, for the private key. */
  public Object getPrivate(KeyAttribute attribute) {
    return privateMap.get(attribute);
  }

  /** Like {@link KeyAttributesMap#put}, for the public key. */
  public Object putPublic(KeyAttribute attribute, Object value) throws AddAttributeException {
    return publicMap.put(attribute, value);
  }

  /** Like {@link KeyAttributesMap#put}, for the private key. */
  public Object putPrivate(KeyAttribute attribute, Object value) throws AddAttributeException {
    return privateMap.put(attribute, value);
  }

  /** Copies all attributes of another pair of maps, which may be null, over these. */
  public void putAll(KeyPairAttributesMap other) {
    if (other != null) {
      publicMap.merge(other.publicMap);
      privateMap.merge(other.privateMap);
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyPairAttributesMap pair
        && publicMap.equals(pair.publicMap)
        && privateMap.equals(pair.privateMap);
  }

  @Override
  public int hashCode() {
    return 31 * publicMap.hashCode() + privateMap.hashCode();
  }

  /** Like {@link KeyAttributesMap#toString}, for both keys. */
  @Override
  public String toString() {
    return "{public=" + publicMap + ", private=" + privateMap + "}";
  }
}
