package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.finding.ExtraMembers;
import java.security.spec.AlgorithmParameterSpec;

/**
 * Parameters of the key agreements {@code ECDHwithX963SHA…KDF} (ANSI X9.63; RFC 8418, section 2.1).
 */
public class EcdhWithX963KdfParamSpec implements AlgorithmParameterSpec {

  private final byte[] sharedInfo;
  private final KeyAttributesMap keyAttributes;

  /**
   * Creates the parameters for {@code KeyAgreement.init}, with copies of both arguments.
   *
   * @param sharedInfo the KDF's SharedInfo, which both parties must give; null for none
   * @param derivedKeyAttributes the derived key's attributes, with {@code SIZE} in bits; null
   *     counts as an empty map
   */
  public EcdhWithX963KdfParamSpec(byte[] sharedInfo, KeyAttributesMap derivedKeyAttributes) {
    this.sharedInfo = sharedInfo == null ? new byte[0] : sharedInfo.clone();
    this.keyAttributes = new KeyAttributesMap(derivedKeyAttributes);
  }

  /**
   * Returns the SharedInfo, which the KDF hashes after the secret and the counter.
   *
   * @return a copy; empty if there is none
   */
  public byte[] getSharedInfo() {
    ExtraMembers.called(EcdhWithX963KdfParamSpec.class);
    return sharedInfo.clone();
  }

  /**
   * Returns the derived key's attributes.
   *
   * @return a copy, never null
   */
  public KeyAttributesMap getKeyAttributes() {
    ExtraMembers.called(EcdhWithX963KdfParamSpec.class);
    return new KeyAttributesMap(keyAttributes);
  }
}
