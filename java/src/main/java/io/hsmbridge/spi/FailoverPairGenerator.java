package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import io.hsmbridge.software.Software;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyPairGeneratorSpi;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Optional;

/**
 * The generator for a program that names no provider, after an earlier provider has refused its
 * parameters. JCA then skips each {@link KeyPairGenerator}, and tries only plain SPIs.
 *
 * <p>It uses the HSM only for AWS's attribute maps. Other parameters may be meant for a later
 * provider, as a curve for BouncyCastle is, and the HSM's refusal would be a false finding. JCA
 * never returns to the earlier provider, so this class passes them on to it: keytool tries two
 * kinds of parameters for one generator.
 */
final class FailoverPairGenerator extends KeyPairGeneratorSpi {

  private final KeyPairGeneratorSpi inHsm;
  private KeyPairGeneratorSpi chosen;

  FailoverPairGenerator(HsmKeyPairGenerator inHsm) throws NoSuchAlgorithmException {
    this.inHsm = inHsm;
    Optional<Provider.Service> earlier = Software.service("KeyPairGenerator", inHsm.getAlgorithm());
    chosen = earlier.isPresent() ? (KeyPairGeneratorSpi) earlier.get().newInstance(null) : inHsm;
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
    if (parameters instanceof KeyPairAttributesMap) {
      chosen = inHsm;
    }
    chosen.initialize(parameters, random);
  }

  @Override
  public void initialize(int bits, SecureRandom random) {
    chosen.initialize(bits, random);
  }

  @Override
  public KeyPair generateKeyPair() {
    return chosen.generateKeyPair();
  }
}
