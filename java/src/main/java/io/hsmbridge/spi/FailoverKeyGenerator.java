package io.hsmbridge.spi;

import java.security.InvalidAlgorithmParameterException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyGeneratorSpi;
import javax.crypto.SecretKey;

/**
 * The generator of secret keys for a program that names no provider. Until it gets AWS's attribute
 * map, it refuses at once, so that JCA can try the next provider.
 */
final class FailoverKeyGenerator extends KeyGeneratorSpi {

  private final DeferredGenerator.Factory<HsmKeyGenerator> factory;
  private final DeferredGenerator<HsmKeyGenerator> deferred;
  private HsmKeyGenerator immediate;

  FailoverKeyGenerator(
      DeferredGenerator.Factory<HsmKeyGenerator> factory,
      DeferredGenerator<HsmKeyGenerator> deferred) {
    this.factory = factory;
    this.deferred = deferred;
  }

  /** Connects only on use: JCA would skip a provider that cannot connect, and drop the reason. */
  private synchronized HsmKeyGenerator immediate() {
    try {
      if (immediate == null) {
        immediate = factory.create();
      }
      return immediate;
    } catch (NoSuchAlgorithmException e) {
      throw DeferredGenerator.unchecked(e);
    }
  }

  @Override
  protected void engineInit(AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidAlgorithmParameterException {
    AlgorithmParameterSpec given = DeferredGenerator.snapshot(parameters);
    if (!deferred.takes(given, generator -> generator.engineInit(given, random))) {
      immediate().engineInit(given, random);
    }
  }

  @Override
  protected void engineInit(int bits, SecureRandom random) {
    if (!deferred.takes(null, generator -> generator.engineInit(bits, random))) {
      immediate().engineInit(bits, random);
    }
  }

  @Override
  protected void engineInit(SecureRandom random) {
    if (!deferred.takes(null, generator -> generator.engineInit(random))) {
      immediate().engineInit(random);
    }
  }

  @Override
  protected SecretKey engineGenerateKey() {
    return deferred.isChosen()
        ? deferred.generate("generateKey", HsmKeyGenerator::engineGenerateKey)
        : immediate().engineGenerateKey();
  }
}
