package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.software.OwnProvider;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The HSM's generator for a program that names no provider, from its first attribute map on.
 *
 * <p>It accepts each initialisation, and applies it only before it generates. An exception during
 * the initialisation would make JCA hide the reason, and leave the generator with a software
 * provider. After a failed generation, JCA stays here, because no other provider takes the maps.
 *
 * @param <S> the class of the HSM's generator
 */
final class DeferredGenerator<S> {

  /** Creates the HSM's generator. */
  interface Factory<S> {
    S create() throws NoSuchAlgorithmException;
  }

  /** A call of {@code init} or {@code initialize}. */
  interface Initialisation<S> {
    void applyTo(S generator) throws InvalidAlgorithmParameterException;
  }

  private final Provider.Service service;
  private final Failures failures;
  private final Factory<S> factory;
  private S generator;
  private Initialisation<S> pending;
  private volatile boolean isChosen;

  /** Whether the last initialisation had attribute maps. */
  private volatile boolean hasAttributes;

  DeferredGenerator(Provider.Service service, Connection connection, Factory<S> factory) {
    this.failures = new Failures(connection, service.getType());
    this.service = service;
    this.factory = factory;
  }

  /** Returns a copy of an attribute map, which the program may change; others as they are. */
  static AlgorithmParameterSpec snapshot(AlgorithmParameterSpec parameters) {
    if (parameters instanceof KeyPairAttributesMap pair) {
      return new KeyPairAttributesMap(pair.getPublic(), pair.getPrivate());
    }
    return parameters instanceof KeyAttributesMap map ? new KeyAttributesMap(map) : parameters;
  }

  /**
   * Keeps an initialisation for later, if it or an earlier one has attribute maps.
   *
   * @param parameters those of the initialisation; null if it has none
   * @return false if the caller must apply the initialisation to its other generator
   */
  synchronized boolean takes(AlgorithmParameterSpec parameters, Initialisation<S> initialisation) {
    hasAttributes =
        parameters instanceof KeyAttributesMap || parameters instanceof KeyPairAttributesMap;
    isChosen |= hasAttributes;
    pending = isChosen ? initialisation : null;
    return isChosen;
  }

  /** Returns whether there has been an initialisation with attribute maps. */
  boolean isChosen() {
    return isChosen;
  }

  /**
   * Generates in the HSM. If a software provider would take over after a failure, this throws an
   * undeclared {@link KeyException}: JCA goes on after every unchecked exception.
   */
  <K> K generate(String method, Function<S, K> generation) {
    try {
      return generation.apply(initialised());
    } catch (RuntimeException e) {
      if (hasAttributes || !hasSoftwareSuccessor()) {
        throw failures.record(method, e);
      }
      throw ExceptionMapping.undeclared(
          failures.record(method, new KeyException(e.getMessage(), e)));
    }
  }

  private synchronized S initialised() {
    try {
      if (generator == null) {
        generator = factory.create();
      }
      if (pending != null) {
        pending.applyTo(generator);
        pending = null;
      }
      return generator;
    } catch (GeneralSecurityException e) {
      throw unchecked(e);
    }
  }

  /**
   * Keeps the class of the engine's refusal, on which programs retry if the HSM is busy or lost.
   */
  static RuntimeException unchecked(GeneralSecurityException refusal) {
    if (refusal.getCause() instanceof HsmException ofEngine) {
      return ExceptionMapping.unchecked(ofEngine);
    }
    if (refusal.getCause() instanceof RuntimeException mapped) {
      return mapped;
    }
    return ExceptionMapping.withCause(new InvalidParameterException(refusal.getMessage()), refusal);
  }

  private boolean hasSoftwareSuccessor() {
    return Stream.of(Security.getProviders())
        .dropWhile(provider -> provider != service.getProvider())
        .filter(provider -> !(provider instanceof OwnProvider))
        .anyMatch(later -> later.getService(service.getType(), service.getAlgorithm()) != null);
  }
}
