package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Hash;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.EdDSAParameterSpec;

/** Ed25519 and, for long messages, Ed25519ph (RFC 8032, 5.1). */
final class EddsaSignature extends HsmSignature {

  private final boolean prehashed;

  EddsaSignature(Connection connection, boolean prehashed) {
    super(
        connection,
        Mechanisms.EDDSA,
        prehashed ? SignatureInput.digest(Hash.SHA512) : SignatureInput.message(),
        "Ed25519",
        "EdDSA");
    this.prehashed = prehashed;
  }

  @Override
  byte[] parameter() {
    return Parameters.eddsa(prehashed);
  }

  /** Accepts parameters that match the algorithm's name. */
  @Override
  void setParameters(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (!(parameters instanceof EdDSAParameterSpec eddsa)) {
      super.setParameters(parameters);
    } else if (eddsa.isPrehash() != prehashed || eddsa.getContext().isPresent()) {
      throw Refusal.attach(
          "unsupported-algorithm",
          "EdDSAParameterSpec",
          Work.NONE,
          new InvalidAlgorithmParameterException(
              "The HSM has Ed25519 and Ed25519ph without a context; choose between them by the algorithm's name."));
    }
  }
}
