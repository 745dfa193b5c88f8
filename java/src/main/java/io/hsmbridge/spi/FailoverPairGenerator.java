package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyPairGeneratorSpi;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;

/**
 * The generator for a program that names no provider, after an earlier provider has refused its
 * parameters. JCA then skips each {@link KeyPairGenerator}, and tries only plain SPIs.
 *
 * <p>It takes over only for AWS's attribute maps. Other parameters may be meant for a later
 * provider, as a curve for BouncyCastle is, and the HSM's refusal would be a false finding.
 */
final class FailoverPairGenerator extends KeyPairGeneratorSpi {

  private static final String ONLY_MAPS = "Name the provider, or give it a KeyPairAttributesMap.";

  private final HsmKeyPairGenerator generator;
  private boolean isChosen;

  FailoverPairGenerator(HsmKeyPairGenerator generator) {
    this.generator = generator;
  }

  /** Returns whether JCA is looking for the next provider of a generator in this thread. */
  static boolean isWanted() {
    String delegate = KeyPairGenerator.class.getName() + "$Delegate";
    return StackWalker.getInstance()
        .walk(frames -> frames.limit(4).anyMatch(frame -> frame.getClassName().equals(delegate)));
  }

  @Override
  public void initialize(AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidAlgorithmParameterException {
    if (!isChosen && !(parameters instanceof KeyPairAttributesMap)) {
      throw new InvalidAlgorithmParameterException(ONLY_MAPS);
    }
    generator.initialize(parameters, random);
    isChosen = true;
  }

  @Override
  public void initialize(int bits, SecureRandom random) {
    requireChosen();
    generator.initialize(bits, random);
  }

  @Override
  public KeyPair generateKeyPair() {
    requireChosen();
    return generator.generateKeyPair();
  }

  private void requireChosen() {
    if (!isChosen) {
      throw new InvalidParameterException(ONLY_MAPS);
    }
  }
}
