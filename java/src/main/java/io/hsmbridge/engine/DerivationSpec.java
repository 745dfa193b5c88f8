package io.hsmbridge.engine;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.finding.ExtraMembers;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.KeySpec;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import javax.crypto.SecretKey;

/**
 * The parameters for a {@code SecretKeyFactory} to derive a key; the public API has a subclass for
 * each KDF.
 */
public abstract class DerivationSpec implements KeySpec {

  private final long mechanism;
  private final KeyAttributesMap keyAttributes;
  private final SecretKey baseKey;

  /** Sets the values that all KDFs have; the mechanism is one of {@link Mechanisms}. */
  protected DerivationSpec(
      long mechanism, KeyAttributesMap derivedKeyAttributes, SecretKey baseKey) {
    this.mechanism = mechanism;
    this.keyAttributes = new KeyAttributesMap(derivedKeyAttributes);
    this.baseKey = Objects.requireNonNull(baseKey, "baseKey is null");
  }

  /**
   * Returns the derived key's attributes.
   *
   * @return a copy, never null
   */
  public KeyAttributesMap getKeyAttributes() {
    ExtraMembers.called(DerivationSpec.class);
    return new KeyAttributesMap(keyAttributes);
  }

  /**
   * Returns the key to derive from.
   *
   * @return the key, never null
   */
  public SecretKey getBaseKey() {
    ExtraMembers.called(DerivationSpec.class);
    return baseKey;
  }

  /**
   * Encodes the KDF's parameter for the HSM. Only the provider calls this.
   *
   * @return the parameter in the form of the protocol
   * @throws InvalidAlgorithmParameterException if the HSM lacks the hash
   */
  protected abstract byte[] parameter() throws InvalidAlgorithmParameterException;

  /**
   * Prepares the derivation. Only the provider calls this.
   *
   * @param engine the session with the HSM
   * @param template the derived key's attributes, with the HSM's names
   * @return a function from the base key's handle to the derived key's
   * @throws InvalidAlgorithmParameterException if the HSM lacks the hash
   */
  public final LongFunction<Long> derivation(Engine engine, Map<String, Object> template)
      throws InvalidAlgorithmParameterException {
    byte[] parameter = parameter();
    return handle -> engine.derive(handle, mechanism, parameter, template);
  }
}
