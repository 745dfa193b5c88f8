package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Hash;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.software.Software;
import io.hsmbridge.text.Quoting;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.ProviderException;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;

/** RSA PSS (RFC 8017, 8.1). */
final class PssSignature extends HsmSignature {

  private final Hash fixed;
  private Hash hash;
  private Hash mgfHash;
  private int saltLength;

  /** The length of the key; 0 if unknown. */
  private int modulusBits;

  /**
   * The hash comes from the algorithm's name and sets the defaults; null for {@code RSASSA-PSS},
   * which has none.
   */
  PssSignature(Connection connection, Hash fixed) {
    super(connection, Mechanisms.RSA_PKCS_PSS, null, "RSA");
    this.fixed = fixed;
    if (fixed != null) {
      use(fixed, fixed, fixed.size);
    }
  }

  @Override
  void requireKey(Key key) throws InvalidKeyException {
    super.requireKey(key);
    modulusBits = key instanceof RSAKey rsa ? rsa.getModulus().bitLength() : 0;
    if (hash != null && !fits(hash, saltLength)) {
      String needed = describeMinimumSize(hash, saltLength);
      modulusBits = 0; // the next parameters are for another key
      throw Refusal.ofAnyProvider(new InvalidKeyException("The key is too short: " + needed));
    }
  }

  /** Returns whether digest, salt and two more bytes fit into a signature (RFC 8017, 9.1.1). */
  private boolean fits(Hash requested, int salt) {
    return modulusBits == 0 || requested.size + salt + 2 <= (modulusBits + 6) / Byte.SIZE;
  }

  private String describeMinimumSize(Hash requested, int salt) {
    return "RSA PSS with "
        + requested.standardName
        + " and a salt of "
        + salt
        + " bytes needs a key of "
        + Byte.SIZE * (requested.size + salt + 2)
        + " bits, and this one has "
        + modulusBits
        + ".";
  }

  @Override
  byte[] parameter() {
    return Parameters.pss(hash.mechanism, mgfHash.mechanism, saltLength);
  }

  private Hash hashOf(String name) throws InvalidAlgorithmParameterException {
    try {
      return Hash.require(name);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.attach("unsupported-algorithm", "PSS with " + name, Work.NONE, e);
    }
  }

  @Override
  void setParameters(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (!(parameters instanceof PSSParameterSpec pss)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "RSA PSS takes a PSSParameterSpec, not " + Quoting.type(parameters) + "."));
    }

    Hash requested = hashOf(pss.getDigestAlgorithm());
    if (fixed != null && requested != fixed) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "This signature algorithm hashes with "
                  + fixed.standardName
                  + ", not with "
                  + pss.getDigestAlgorithm()
                  + "; RSASSA-PSS takes any hash."));
    }

    if (!"MGF1".equalsIgnoreCase(pss.getMGFAlgorithm())
        || !(pss.getMGFParameters() instanceof MGF1ParameterSpec mgf)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "The mask generation function of RSA PSS is MGF1 with an MGF1ParameterSpec, not "
                  + pss.getMGFAlgorithm()
                  + "."));
    }
    if (pss.getTrailerField() != PSSParameterSpec.TRAILER_FIELD_BC) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "The trailer field of RSA PSS is 1, not " + pss.getTrailerField() + "."));
    }
    if (!fits(requested, pss.getSaltLength())) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "The salt is too long: " + describeMinimumSize(requested, pss.getSaltLength())));
    }

    use(requested, hashOf(mgf.getDigestAlgorithm()), pss.getSaltLength());
  }

  @Override
  protected AlgorithmParameters engineGetParameters() {
    if (hash == null) {
      return null;
    }

    try {
      AlgorithmParameters parameters = Software.parameters("RSASSA-PSS");
      parameters.init(
          new PSSParameterSpec(
              hash.standardName,
              "MGF1",
              mgfHash.mgf1,
              saltLength,
              PSSParameterSpec.TRAILER_FIELD_BC));
      return parameters;
    } catch (GeneralSecurityException e) {
      throw failures.record(
          "getParameters",
          new ProviderException(
              "No provider of this JVM encodes the parameters of RSASSA-PSS.", e));
    }
  }

  private void use(Hash newHash, Hash newMgfHash, int newSaltLength) {
    if (hash != newHash) {
      hash = newHash;
      setInput(SignatureInput.digest(newHash));
    }
    mgfHash = newMgfHash;
    saltLength = newSaltLength;
  }
}
