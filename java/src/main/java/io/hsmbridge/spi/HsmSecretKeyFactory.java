package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.HkdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.HmacKdfParameterSpec;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.DerivationSpec;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.key.SoftwareKeys;
import io.hsmbridge.text.Quoting;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactorySpi;
import javax.crypto.spec.DESedeKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** Imports secret keys into the HSM, and derives them from keys in the HSM. */
final class HsmSecretKeyFactory extends SecretKeyFactorySpi implements FailoverFactory {

  private final Connection connection;
  private final Failures failures;
  private final SecretAlgorithm algorithm;
  private volatile boolean logsRefusals;

  HsmSecretKeyFactory(Connection connection, SecretAlgorithm algorithm) {
    this.connection = connection;
    this.failures = new Failures(connection, "SecretKeyFactory");
    this.algorithm = algorithm;
  }

  @Override
  public Failures failures() {
    return failures;
  }

  @Override
  public void logRefusals() {
    logsRefusals = true;
  }

  @Override
  protected SecretKey engineGenerateSecret(KeySpec spec) throws InvalidKeySpecException {
    try {
      return importOrDerive(spec);
    } catch (InvalidKeySpecException | RuntimeException e) {
      if (logsRefusals) {
        ProviderSearch.logRefusal(spec, e);
      }
      failures.record("generateSecret", e, ProviderSearch.needsHsm(spec));
      throw e;
    }
  }

  private SecretKey importOrDerive(KeySpec spec) throws InvalidKeySpecException {
    if (spec instanceof KeyAttributesMap map) {
      return importKey(map, KeyEncoder.bytes(map, KeyAttribute.VALUE));
    }

    if (spec instanceof SecretKeySpec key) {
      if (!accepts(key.getAlgorithm())) {
        throw Refusal.ofThisProvider(
            "a SecretKeySpec of another algorithm",
            new InvalidKeySpecException(
                "This factory makes keys for "
                    + algorithm.standardName
                    + "; the specification is of a key for "
                    + key.getAlgorithm()
                    + "."));
      }
      return importKey(null, key.getEncoded());
    }

    if (spec instanceof DESedeKeySpec && algorithm == SecretAlgorithm.DESEDE) {
      connection.recordFinding("more-key-specs", "DESedeKeySpec", ExceptionMapping::keySpec);
      return importKey(null, ((DESedeKeySpec) spec).getKey());
    }

    if (spec instanceof DerivationSpec derivation) {
      if (spec instanceof HkdfParameterSpec || spec instanceof HmacKdfParameterSpec) {
        connection.recordFinding(spec instanceof HkdfParameterSpec ? "hkdf" : "hmac-kdf", "");
      }
      return deriveKey(derivation);
    }

    throw Refusal.ofAnyProvider(
        new InvalidKeySpecException(
            "A key for "
                + algorithm.standardName
                + " is made from a KeyAttributesMap with VALUE, a SecretKeySpec or an"
                + " AesCmacKdfParameterSpec, not from "
                + Quoting.type(spec)
                + "."));
  }

  @Override
  protected KeySpec engineGetKeySpec(SecretKey key, Class<?> kind) throws InvalidKeySpecException {
    try {
      return keySpec(key, kind);
    } catch (Exception e) {
      failures.record("getKeySpec", e, ProviderSearch.needsHsm(key));
      throw e;
    }
  }

  private KeySpec keySpec(SecretKey key, Class<?> kind) throws InvalidKeySpecException {
    byte[] encoded = key == null ? null : key.getEncoded();
    if (encoded == null) {
      throw ExceptionMapping.notExtractable();
    }

    connection.recordFinding("more-key-specs", "getKeySpec", ExceptionMapping::keySpec);
    try {
      if (kind != null && kind.isAssignableFrom(SecretKeySpec.class)) {
        return new SecretKeySpec(encoded, key.getAlgorithm());
      }
      if (kind == DESedeKeySpec.class && algorithm == SecretAlgorithm.DESEDE) {
        return new DESedeKeySpec(encoded);
      }
    } catch (InvalidKeyException e) {
      throw new InvalidKeySpecException(e.getMessage(), e);
    } finally {
      Arrays.fill(encoded, (byte) 0);
    }

    throw Refusal.ofAnyProvider(
        new InvalidKeySpecException(
            "A key for "
                + algorithm.standardName
                + " is described by a SecretKeySpec, not by "
                + (kind == null ? "null" : kind.getSimpleName())
                + "."));
  }

  @Override
  protected SecretKey engineTranslateKey(SecretKey key) throws InvalidKeyException {
    try {
      return translate(key);
    } catch (Exception e) {
      failures.record("translateKey", e, ProviderSearch.needsHsm(key));
      throw e;
    }
  }

  private SecretKey translate(SecretKey key) throws InvalidKeyException {
    boolean own = key instanceof HsmKey inside && inside.belongsTo(connection);
    if (key == null || !accepts(key.getAlgorithm()) || own && !isStoredAs(key.getAlgorithm())) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "This factory takes keys for "
                  + algorithm.standardName
                  + ", not "
                  + SoftwareKeys.describe(key)
                  + "."));
    }

    try {
      if (own) {
        boolean same = key.getAlgorithm().equals(algorithm.standardName);
        return same
            ? key
            : KeyObjects.ofSecret(connection, ((HsmKey) key).handle(), algorithm.standardName);
      }

      Map<String, Object> type = Map.of(Attributes.KEY_TYPE, algorithm.keyType);
      long handle = SoftwareKeys.importKey(connection.engine(), key, type);
      return KeyObjects.ofSecret(connection, handle, algorithm.standardName);
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
  }

  private SecretKey importKey(KeyAttributesMap map, byte[] value) throws InvalidKeySpecException {
    try {
      Map<String, Object> template =
          AttributeTemplates.forImport(
              map, Attributes.CLASS_SECRET_KEY, algorithm.keyType, Attributes.VALUE, value);
      return KeyObjects.ofSecret(
          connection, connection.engine().importKey(template), algorithm.standardName);
    } catch (HsmException e) {
      throw ExceptionMapping.keySpec(e);
    } finally {
      Arrays.fill(value, (byte) 0);
    }
  }

  private SecretKey deriveKey(DerivationSpec spec) throws InvalidKeySpecException {
    KeyInUse base = null;
    try {
      Map<String, Object> template = AttributeTemplates.of(spec.getKeyAttributes());
      algorithm.complete(template);
      LongFunction<Long> derivation = spec.derivation(connection.engine(), template);
      base =
          new KeyInUse(
              connection, "SecretKeyFactory", spec.getBaseKey(), Map.of(Attributes.DERIVE, true));
      return KeyObjects.ofSecret(connection, base.work(derivation), algorithm.standardName);
    } catch (HsmException e) {
      throw ExceptionMapping.keySpec(e);
    } catch (InvalidAlgorithmParameterException e) {
      Work work = new Work("derive", spec.getBaseKey() instanceof HsmKey own ? own.handle() : 0);
      throw Refusal.during(work, new InvalidKeySpecException(e.getMessage(), e));
    } catch (InvalidKeyException e) {
      throw new InvalidKeySpecException(e.getMessage(), e);
    } finally {
      KeyInUse.release(base);
    }
  }

  /**
   * Returns whether this factory accepts keys with an algorithm name; it accepts all names unknown
   * to the HSM.
   */
  private boolean accepts(String name) {
    Optional<SecretAlgorithm> known = SecretAlgorithm.ofName(name);
    return algorithm == SecretAlgorithm.GENERIC_SECRET
        || known.isEmpty()
        || known.get() == SecretAlgorithm.GENERIC_SECRET
            && algorithm.keyType == Attributes.TYPE_GENERIC_SECRET
        || known.get() == algorithm;
  }

  /**
   * Returns whether the HSM stores keys with this name under this factory's key type, which cannot
   * change.
   */
  private boolean isStoredAs(String name) {
    long type = SecretAlgorithm.ofName(name).orElse(SecretAlgorithm.GENERIC_SECRET).keyType;
    return type == algorithm.keyType;
  }
}
