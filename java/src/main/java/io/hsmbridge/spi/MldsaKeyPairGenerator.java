package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.key.MldsaSet;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.util.Map;

/** Generates ML-DSA key pairs (FIPS 204), by default for ML-DSA-65. */
final class MldsaKeyPairGenerator extends HsmKeyPairGenerator {

  private final MldsaSet fixedSet;

  /** Creates a generator for one parameter set; null for any. */
  MldsaKeyPairGenerator(Connection connection, MldsaSet fixedSet) {
    super(
        fixedSet == null ? "ML-DSA" : fixedSet.standardName,
        connection,
        Mechanisms.ML_DSA_KEY_PAIR_GEN);
    this.fixedSet = fixedSet;
    use(fixedSet == null ? MldsaSet.ML_DSA_65 : fixedSet);
  }

  @Override
  void useSize(int bits) {
    throw Refusal.ofAnyProvider(
        new InvalidParameterException(
            "An ML-DSA key has a parameter set, not a size: give a NamedParameterSpec or a KeyPairAttributesMap."));
  }

  @Override
  void use(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    String name = parameters instanceof NamedParameterSpec named ? named.getName() : "";
    MldsaSet set = MldsaSet.ofName(name).orElse(null);
    if (set == null) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "An ML-DSA key pair needs a NamedParameterSpec of ML-DSA-44, ML-DSA-65 or ML-DSA-87, or a"
                  + " KeyPairAttributesMap."));
    }
    if (fixedSet != null && set != fixedSet) {
      throw wrongSet(set.standardName);
    }
    use(set);
  }

  @Override
  void complete(Map<String, Object> ofPublic, Map<String, Object> ofPrivate)
      throws InvalidAlgorithmParameterException {
    Object set =
        ofPublic.getOrDefault(Attributes.PARAMETER_SET, ofPrivate.get(Attributes.PARAMETER_SET));
    if (set == null && fixedSet == null) {
      throw missingAttribute("ML-DSA", "MLDSA_ALGORITHM", "its parameter set");
    }
    if (set != null && fixedSet != null && !set.equals(fixedSet.number)) {
      throw wrongSet("of MLDSA_ALGORITHM");
    }
    ofPublic.put(Attributes.PARAMETER_SET, set == null ? fixedSet.number : set);
  }

  private void use(MldsaSet set) {
    setTemplates(Map.of(Attributes.PARAMETER_SET, set.number), Map.of());
  }

  private InvalidAlgorithmParameterException wrongSet(String requested) {
    return Refusal.ofAnyProvider(
        new InvalidAlgorithmParameterException(
            "This generator makes "
                + fixedSet.standardName
                + " keys; the parameter set "
                + requested
                + " differs. Use the algorithm ML-DSA for any parameter set."));
  }
}
