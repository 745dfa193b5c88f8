package io.hsmbridge.spi;

import io.hsmbridge.engine.Hash;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/**
 * The parameters of RSA OAEP (RFC 8017, 7.1): the hashes of the label and of the mask generation
 * function MGF1.
 */
record Oaep(Hash hash, Hash mgfHash, PSource.PSpecified label) {

  /**
   * Checks and returns the caller's parameters, or these for null. {@code anyHash} allows another
   * hash.
   */
  Oaep with(AlgorithmParameterSpec spec, boolean anyHash)
      throws InvalidAlgorithmParameterException {
    if (spec == null) {
      return this;
    }
    if (!(spec instanceof OAEPParameterSpec other)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Wrong parameter type: OAEP takes an OAEPParameterSpec, not "
                  + Quoting.type(spec)
                  + "."));
    }

    Hash requested = Hash.require(other.getDigestAlgorithm());
    if (!anyHash && requested != hash) {
      throw Refusal.attach(
          "unsupported-algorithm",
          "OAEPParameterSpec",
          new InvalidAlgorithmParameterException(
              "The transformation is for "
                  + hash.standardName
                  + " and the parameters are for "
                  + requested.standardName
                  + "; name the same hash in both."));
    }

    if (!"MGF1".equalsIgnoreCase(other.getMGFAlgorithm())
        || !(other.getMGFParameters() instanceof MGF1ParameterSpec mgf)) {
      throw Refusal.attach(
          "unsupported-algorithm",
          "OAEPParameterSpec",
          new InvalidAlgorithmParameterException(
              "The mask generation function of OAEP is MGF1 with an MGF1ParameterSpec, not "
                  + other.getMGFAlgorithm()
                  + "."));
    }
    if (!(other.getPSource() instanceof PSource.PSpecified ofCaller)) {
      throw Refusal.attach(
          "unsupported-algorithm",
          "OAEPParameterSpec",
          new InvalidAlgorithmParameterException(
              "The source of OAEP's label is a PSource.PSpecified."));
    }

    Hash mask = Hash.require(mgf.getDigestAlgorithm());
    return new Oaep(requested, mask, ofCaller);
  }

  /** Returns the size of the shortest possible modulus, which has no room for data. */
  int minModulusBytes() {
    return 2 * hash.size + 2;
  }

  OAEPParameterSpec spec() {
    return new OAEPParameterSpec(hash.standardName, "MGF1", mgfHash.mgf1, label);
  }

  /** Encodes the parameters for {@code RSA_PKCS_OAEP}. */
  byte[] parameter() {
    return Parameters.oaep(hash.mechanism, mgfHash.mechanism, label.getValue());
  }

  /** Encodes the parameters for {@code RSA_AES_KEY_WRAP}. */
  byte[] parameter(int aesBits) {
    return Parameters.rsaAesKeyWrap(aesBits, hash.mechanism, mgfHash.mechanism, label.getValue());
  }
}
