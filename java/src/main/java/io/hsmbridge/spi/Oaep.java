package io.hsmbridge.spi;

import io.hsmbridge.engine.Hash;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.text.Quoting;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** The parameters of RSA OAEP (RFC 8017, 7.1): the hashes of the label and of the mask generation function MGF1. */
record Oaep(Hash hash, Hash mgfHash, PSource.PSpecified label) {

  /**
   * Returns the parameters that a caller gives, or for null the transformation's own. Throws if the HSM does not have
   * them, or if they have another hash than the transformation and {@code anyHash} is false.
   */
  Oaep with(AlgorithmParameterSpec given, boolean anyHash) throws InvalidAlgorithmParameterException {
    if (given == null) {
      return this;
    }
    if (!(given instanceof OAEPParameterSpec other)) {
      throw new InvalidAlgorithmParameterException(
          "Wrong parameter type: OAEP takes an OAEPParameterSpec, not " + Quoting.type(given) + ".");
    }
    Hash asked = Hash.required(other.getDigestAlgorithm());
    if (!anyHash && asked != hash) {
      throw new InvalidAlgorithmParameterException(
          "The transformation is for " + hash.standardName + " and the parameters are for " + asked.standardName
              + "; name the same hash in both.");
    }
    if (!"MGF1".equalsIgnoreCase(other.getMGFAlgorithm())
        || !(other.getMGFParameters() instanceof MGF1ParameterSpec mgf)) {
      throw new InvalidAlgorithmParameterException(
          "The mask generation function of OAEP is MGF1 with an MGF1ParameterSpec, not " + other.getMGFAlgorithm()
              + ".");
    }
    if (!(other.getPSource() instanceof PSource.PSpecified ofCaller)) {
      throw new InvalidAlgorithmParameterException("The source of OAEP's label is a PSource.PSpecified.");
    }
    Hash mask = Hash.required(mgf.getDigestAlgorithm());
    return new Oaep(asked, mask, ofCaller);
  }

  /** Returns how many bytes a modulus has at least, without room for data. */
  int leastModulus() {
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
