package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.key.MldsaSet;
import java.security.InvalidKeyException;

/** ML-DSA (FIPS 204) with keys of one parameter set. */
final class MldsaSignature extends HsmSignature {

  private final MldsaSet fixedSet;

  MldsaSignature(Connection connection, MldsaSet fixedSet) {
    super(connection, Mechanisms.ML_DSA, SignatureInput.message(), MldsaSet.keyAlgorithms());
    this.fixedSet = fixedSet;
  }

  @Override
  void requireAttributes(KeyInUse candidate) throws InvalidKeyException {
    Object set;
    try {
      set = candidate.use(connection.engine()::attributes).get(Attributes.PARAMETER_SET);
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
    if (!Long.valueOf(fixedSet.number).equals(set)) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "This signature needs a key for "
                  + fixedSet.standardName
                  + "; the key has another parameter set of ML-DSA."
                  + " Use the algorithm ML-DSA for any parameter set."));
    }
  }
}
