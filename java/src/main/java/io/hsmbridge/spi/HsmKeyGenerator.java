package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.text.Quoting;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import javax.crypto.KeyGeneratorSpi;
import javax.crypto.SecretKey;

/** Generates secret keys in the HSM, which checks their size and attributes. */
final class HsmKeyGenerator extends KeyGeneratorSpi {

  private final Connection connection;
  final Failures failures;
  private final SecretAlgorithm algorithm;
  private final Uses uses;
  private Map<String, Object> template;

  HsmKeyGenerator(Connection connection, SecretAlgorithm algorithm) {
    this.connection = connection;
    this.failures = new Failures(connection, "KeyGenerator");
    this.algorithm = algorithm;
    this.uses = new Uses(connection, "KeyGenerator");
    template = ofSize(algorithm.defaultBits);
  }

  @Override
  protected void engineInit(SecureRandom random) {
    engineInit(algorithm.defaultBits, random);
  }

  @Override
  protected void engineInit(int requested, SecureRandom random) {
    try {
      useSize(requested);
    } catch (Exception e) {
      failures.record("init", e);
      throw e;
    }
  }

  private void useSize(int requested) {
    long bits = algorithm.bits(requested);
    if (bits <= 0 || bits % Byte.SIZE != 0) {
      String message = "A key size is a number of bits and a multiple of 8, not " + requested + ".";
      if (bits > 0 && algorithm.keyType == Attributes.TYPE_GENERIC_SECRET) {
        throw Refusal.ofThisProvider(
            "a key size that is no multiple of 8", new InvalidParameterException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidParameterException(message));
    }
    if (algorithm == SecretAlgorithm.DESEDE && bits != algorithm.defaultBits) {
      throw Refusal.attach(
          "unsupported-key",
          "DESede " + requested,
          Work.GENERATE,
          new InvalidParameterException(
              "A DESede key has 192 bits, 168 without parity, not " + requested + "."));
    }
    connection.checkGeneration(algorithm.generation, ofSize(bits), ExceptionMapping::generation);
    template = ofSize(bits);
  }

  private Map<String, Object> ofSize(long bits) {
    return Map.of(Attributes.KEY_TYPE, algorithm.keyType, Attributes.VALUE_LEN, bits / Byte.SIZE);
  }

  @Override
  protected void engineInit(AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidAlgorithmParameterException {
    try {
      useAttributes(parameters);
    } catch (Exception e) {
      failures.record("init", e);
      throw e;
    }
  }

  private void useAttributes(AlgorithmParameterSpec parameters)
      throws InvalidAlgorithmParameterException {
    if (!(parameters instanceof KeyAttributesMap)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "This key generator takes a size in bits or a KeyAttributesMap, not "
                  + Quoting.type(parameters)
                  + "."));
    }
    Map<String, Object> next;
    try {
      next = AttributeTemplates.of((KeyAttributesMap) parameters);
      algorithm.complete(next);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.attach("refused-attribute", "KeyAttributesMap", new Work("generate", 0), e);
    }
    connection.checkGeneration(algorithm.generation, next, ExceptionMapping::parameters);
    template = next;
  }

  @Override
  protected SecretKey engineGenerateKey() {
    try {
      return generate();
    } catch (Exception e) {
      failures.record("generateKey", e);
      throw e;
    }
  }

  private SecretKey generate() {
    uses.finishes();
    try {
      long handle = connection.engine().generateKey(algorithm.generation, template);
      return KeyObjects.ofSecret(connection, handle, algorithm.standardName);
    } catch (HsmException e) {
      throw ExceptionMapping.generation(e);
    }
  }
}
