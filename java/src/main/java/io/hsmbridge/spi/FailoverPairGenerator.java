package io.hsmbridge.spi;

import java.security.InvalidAlgorithmParameterException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyPairGeneratorSpi;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;

/**
 * The generator for a program that names no provider, after an earlier provider has refused its
 * parameters. JCA then skips each {@link KeyPairGenerator}, and tries only plain SPIs.
 *
 * <p>It uses the HSM only once it has got AWS's attribute maps. Other parameters may be meant for a
 * later provider, as a curve for BouncyCastle is, and the HSM's refusal would be a false finding.
 * JCA never returns to the earlier provider, so this class passes them on to it: keytool tries two
 * kinds of parameters for one generator.
 */
final class FailoverPairGenerator extends KeyPairGeneratorSpi {

  private final KeyPairGeneratorSpi earlier;
  private final DeferredGenerator<HsmKeyPairGenerator> inHsm;

  FailoverPairGenerator(KeyPairGeneratorSpi earlier, DeferredGenerator<HsmKeyPairGenerator> inHsm) {
    this.earlier = earlier;
    this.inHsm = inHsm;
  }

  @Override
  public void initialize(AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidAlgorithmParameterException {
    AlgorithmParameterSpec given = DeferredGenerator.snapshot(parameters);
    if (!inHsm.takes(given, generator -> generator.initialize(given, random))) {
      earlier.initialize(given, random);
    }
  }

  @Override
  public void initialize(int bits, SecureRandom random) {
    if (!inHsm.takes(null, generator -> generator.initialize(bits, random))) {
      earlier.initialize(bits, random);
    }
  }

  @Override
  public KeyPair generateKeyPair() {
    return inHsm.isChosen()
        ? inHsm.generate("generateKeyPair", HsmKeyPairGenerator::generateKeyPair)
        : earlier.generateKeyPair();
  }
}
