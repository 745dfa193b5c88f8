package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.text.AttributeValues;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import java.util.function.Function;

/**
 * Generates key pairs in the HSM, which checks their size and attributes.
 *
 * <p>This is a {@code KeyPairGenerator} and not only its SPI: JCA would wrap the latter in a
 * delegate that, if the HSM refuses, silently lets the next provider generate the key in software.
 */
abstract class HsmKeyPairGenerator extends KeyPairGenerator {

  final Connection connection;
  final Failures failures;

  /**
   * Reports a finding about the templates. It runs for each pair, since this may outlive a test.
   */
  Runnable onUse = () -> {};

  private long mechanism;
  private Map<String, Object> publicTemplate;
  private Map<String, Object> privateTemplate;

  HsmKeyPairGenerator(String algorithm, Connection connection, long mechanism) {
    super(algorithm);
    this.connection = connection;
    this.failures = new Failures(connection, "KeyPairGenerator");
    this.mechanism = mechanism;
  }

  @Override
  public final void initialize(int bits, SecureRandom random) {
    try {
      useSize(bits);
    } catch (Exception e) {
      failures.record("initialize", e);
      throw e;
    }
  }

  @Override
  public final void initialize(AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidAlgorithmParameterException {
    try {
      if (parameters instanceof KeyPairAttributesMap pair) {
        useAttributes(pair);
      } else if (parameters instanceof KeyAttributesMap) {
        throw Refusal.ofAnyProvider(
            new InvalidAlgorithmParameterException(
                "A key pair needs a KeyPairAttributesMap, with one KeyAttributesMap for each of its keys."));
      } else {
        use(parameters);
      }
      check(ExceptionMapping::parameters);
    } catch (Exception e) {
      failures.record("initialize", e);
      throw e;
    }
  }

  private void useAttributes(KeyPairAttributesMap pair) throws InvalidAlgorithmParameterException {
    try {
      Map<String, Object> ofPublic = AttributeTemplates.of(pair.getPublic());
      Map<String, Object> ofPrivate = AttributeTemplates.of(pair.getPrivate());
      complete(ofPublic, ofPrivate);
      setTemplates(ofPublic, ofPrivate);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.attach(
          "refused-attribute", "KeyPairAttributesMap", new Work("generate_pair", 0), e);
    }
  }

  /** Checks with the engine that it generates such keys. */
  final <E extends Exception> void check(Function<HsmException, E> refusal) throws E {
    connection.checkGeneration(mechanism, publicTemplate, refusal.compose(this::explained));
  }

  /** Returns a refusal of the engine, with what only this generator can add to its message. */
  HsmException explained(HsmException refusal) {
    return refusal;
  }

  /** Accepts a size in bits. */
  abstract void useSize(int bits);

  /** Accepts parameters that the JDK defines. */
  abstract void use(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException;

  /** Adds defaults to the caller's attributes, and refuses them if something is missing. */
  abstract void complete(Map<String, Object> ofPublic, Map<String, Object> ofPrivate)
      throws InvalidAlgorithmParameterException;

  final void setTemplates(Map<String, Object> ofPublic, Map<String, Object> ofPrivate) {
    publicTemplate = ofPublic;
    privateTemplate = ofPrivate;
  }

  final void setMechanism(long otherMechanism) {
    mechanism = otherMechanism;
  }

  @Override
  public final KeyPair generateKeyPair() {
    try {
      return generate();
    } catch (Exception e) {
      failures.record("generateKeyPair", e);
      throw e;
    }
  }

  private KeyPair generate() {
    onUse.run();
    try {
      long[] handles =
          connection.engine().generateKeyPair(mechanism, publicTemplate, privateTemplate);
      return new KeyPair(
          (PublicKey) KeyObjects.of(connection, handles[0]),
          (PrivateKey) KeyObjects.of(connection, handles[1]));
    } catch (HsmException e) {
      throw ExceptionMapping.generation(explained(e));
    }
  }

  static InvalidAlgorithmParameterException missingAttribute(
      String algorithm, String attribute, String meaning) {
    return Refusal.attach(
        "refused-attribute",
        "KeyPairAttributesMap",
        new InvalidAlgorithmParameterException(
            "The public attributes of a new "
                + algorithm
                + " key pair lack "
                + attribute
                + ", "
                + meaning
                + "."
                + AttributeValues.advice(attribute)));
  }
}
