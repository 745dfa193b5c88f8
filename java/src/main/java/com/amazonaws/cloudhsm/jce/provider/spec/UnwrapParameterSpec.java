package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.finding.ExtraMembers;
import java.security.spec.AlgorithmParameterSpec;

/**
 * Combines a cipher's own parameters, such as an IV, with the attributes of the unwrapped key, for
 * {@code Cipher.init(UNWRAP_MODE, …)}. For a cipher without parameters, a {@link KeyAttributesMap}
 * is enough. AWS has only the subclasses: {@link GCMUnwrapKeySpec}, {@link IvUnwrapKeySpec} and
 * {@link OAEPUnwrapKeySpec}.
 */
public class UnwrapParameterSpec implements AlgorithmParameterSpec {

  private final AlgorithmParameterSpec cipherParameters;
  private final KeyAttributesMap keyAttributes;

  /**
   * Combines a cipher's parameters with a copy of the key's attributes.
   *
   * @param cipherParameters those with which the key was wrapped, such as a {@code
   *     GCMParameterSpec}; null for none
   * @param unwrappedKeyAttributes the attributes of the new key; null for the defaults
   */
  public UnwrapParameterSpec(
      AlgorithmParameterSpec cipherParameters, KeyAttributesMap unwrappedKeyAttributes) {
    this.cipherParameters = cipherParameters;
    this.keyAttributes = new KeyAttributesMap(unwrappedKeyAttributes);
  }

  /**
   * Returns the cipher's own parameters.
   *
   * @return the object that was given; null for none
   */
  public AlgorithmParameterSpec getCipherParameters() {
    ExtraMembers.called(UnwrapParameterSpec.class);
    return cipherParameters;
  }

  /**
   * Returns the attributes of the unwrapped key.
   *
   * @return a copy, never null
   */
  public KeyAttributesMap getKeyAttributes() {
    ExtraMembers.called(UnwrapParameterSpec.class);
    return new KeyAttributesMap(keyAttributes);
  }
}
