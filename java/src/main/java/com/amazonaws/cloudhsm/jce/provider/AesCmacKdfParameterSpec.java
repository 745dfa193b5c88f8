package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.engine.DerivationSpec;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.ExtraMembers;
import java.util.Objects;
import javax.crypto.SecretKey;

/**
 * Parameters for a {@code SecretKeyFactory} to derive a key with the counter KDF (NIST SP 800-108)
 * and AES-CMAC.
 */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public class AesCmacKdfParameterSpec extends DerivationSpec {

  private final AesCmacKdfFixedInputData fixedInputData;

  /**
   * Creates the parameters. The HSM checks them in {@code generateSecret}.
   *
   * @param derivedKeyAttributes the derived key's attributes, with {@code SIZE} in bits; they are
   *     copied, and null counts as an empty map
   * @param fixedInputData the KDF's input before and after the counter
   * @param baseKey an AES key in the HSM with {@code DERIVE} true
   * @throws NullPointerException if the input data or the base key is null
   */
  public AesCmacKdfParameterSpec(
      KeyAttributesMap derivedKeyAttributes,
      AesCmacKdfFixedInputData fixedInputData,
      SecretKey baseKey) {
    super(Mechanisms.SP800_108_COUNTER_KDF, derivedKeyAttributes, baseKey);
    this.fixedInputData = Objects.requireNonNull(fixedInputData, "fixedInputData is null");
  }

  /**
   * Returns the KDF's input besides the counter.
   *
   * @return the input data, never null
   */
  public AesCmacKdfFixedInputData getFixedInputData() {
    ExtraMembers.called(AesCmacKdfParameterSpec.class);
    return fixedInputData;
  }

  @Override
  protected byte[] parameter() {
    return Parameters.counterKdf(
        fixedInputData.getCounterWidth(), fixedInputData.getPrefix(), fixedInputData.getSuffix());
  }
}
