package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.key.SoftwareKeys;
import io.hsmbridge.software.Software;
import io.hsmbridge.text.Quoting;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyFactorySpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Imports private and public keys into the HSM. Without attributes, they become session keys
 * without a label.
 */
final class HsmKeyFactory extends KeyFactorySpi implements FailoverFactory {

  /** The specifications that AWS imports (user guide, "java-lib-supported_5"). */
  private static final List<Class<? extends KeySpec>> LISTED_SPECS =
      List.of(
          KeyAttributesMap.class,
          X509EncodedKeySpec.class,
          PKCS8EncodedKeySpec.class,
          RSAPublicKeySpec.class,
          RSAPrivateCrtKeySpec.class,
          ECPublicKeySpec.class,
          ECPrivateKeySpec.class);

  private final Connection connection;
  private final Failures failures;
  private final KeyEncoder encoder;
  private final Uses uses;
  private volatile boolean logsRefusals;

  HsmKeyFactory(Connection connection, KeyEncoder encoder) {
    this.connection = connection;
    this.failures = new Failures(connection, "KeyFactory");
    this.encoder = encoder;
    this.uses = new Uses(connection, "KeyFactory");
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
  protected PublicKey engineGeneratePublic(KeySpec spec) throws InvalidKeySpecException {
    try {
      return importPublic(spec);
    } catch (InvalidKeySpecException | RuntimeException e) {
      noteRefusal(e, spec, KeyFactory::generatePublic);
      failures.record("generatePublic", e, ProviderSearch.needsHsm(spec));
      throw e;
    }
  }

  @Override
  protected PrivateKey engineGeneratePrivate(KeySpec spec) throws InvalidKeySpecException {
    try {
      return importPrivate(spec);
    } catch (InvalidKeySpecException | RuntimeException e) {
      noteRefusal(e, spec, KeyFactory::generatePrivate);
      failures.record("generatePrivate", e, ProviderSearch.needsHsm(spec));
      throw e;
    }
  }

  private interface Import {
    Key apply(KeyFactory factory, KeySpec spec) throws InvalidKeySpecException;
  }

  /**
   * Logs a refusal that JCA may drop, and decides the provider's own by trying the key with the
   * JDK.
   */
  private void noteRefusal(Exception refusal, KeySpec spec, Import inSoftware) {
    if (logsRefusals) {
      ProviderSearch.logRefusal(spec, refusal);
    }

    // The engine's refusals have a cause, and it has recorded them.
    boolean isOwn = refusal instanceof InvalidKeySpecException && refusal.getCause() == null;
    if (!isOwn || spec == null || spec instanceof KeyAttributesMap) {
      return;
    }
    if (isValid(spec, inSoftware)) {
      Refusal.attach("unsupported-key", spec.getClass().getSimpleName(), Work.NONE, refusal);
    } else {
      Refusal.ofAnyProvider(refusal);
    }
  }

  private boolean isValid(KeySpec spec, Import inSoftware) {
    try {
      return inSoftware.apply(Software.keyFactory(encoder.algorithm), spec) != null;
    } catch (GeneralSecurityException | RuntimeException e) {
      return false;
    }
  }

  private PublicKey importPublic(KeySpec spec) throws InvalidKeySpecException {
    KeyEncoder keyEncoder = encoderFor(spec);
    byte[] encoded;
    if (spec instanceof KeyAttributesMap map) {
      encoded = keyEncoder.publicKey(map);
    } else if (spec instanceof X509EncodedKeySpec x509) {
      encoded = x509.getEncoded();
    } else {
      encoded = keyEncoder.publicKey(requireNot(spec, PKCS8EncodedKeySpec.class));
    }

    HsmKey key =
        importKey(
            spec,
            Attributes.CLASS_PUBLIC_KEY,
            keyEncoder.keyType,
            Attributes.PUBLIC_KEY_INFO,
            encoded);
    if (key instanceof ECPublicKey && encoded.length < key.getEncoded().length) {
      recordUnlisted(key, "compressed point");
    }
    return (PublicKey) key;
  }

  private PrivateKey importPrivate(KeySpec spec) throws InvalidKeySpecException {
    KeyEncoder keyEncoder = encoderFor(spec);
    byte[] encoded;
    if (spec instanceof KeyAttributesMap map) {
      encoded = keyEncoder.privateKey(map);
    } else if (spec instanceof PKCS8EncodedKeySpec pkcs8) {
      encoded = pkcs8.getEncoded();
    } else {
      encoded = keyEncoder.privateKey(requireNot(spec, X509EncodedKeySpec.class));
    }

    return (PrivateKey)
        importKey(
            spec,
            Attributes.CLASS_PRIVATE_KEY,
            keyEncoder.keyType,
            Attributes.PRIVATE_KEY_INFO,
            encoded);
  }

  private KeyEncoder encoderFor(KeySpec spec) {
    return spec instanceof KeyAttributesMap map ? encoder.forAttributes(map) : encoder;
  }

  @Override
  protected <T extends KeySpec> T engineGetKeySpec(Key key, Class<T> kind)
      throws InvalidKeySpecException {
    try {
      return keySpec(key, kind);
    } catch (Exception e) {
      failures.record("getKeySpec", e, ProviderSearch.needsHsm(key));
      throw e;
    }
  }

  private <T extends KeySpec> T keySpec(Key key, Class<T> kind) throws InvalidKeySpecException {
    if (kind == null) {
      throw Refusal.ofAnyProvider(
          new InvalidKeySpecException("The class of the specification is null."));
    }
    if (key == null || !encoder.accepts(key.getAlgorithm())) {
      throw Refusal.ofAnyProvider(
          new InvalidKeySpecException(
              "This factory describes keys for "
                  + encoder.algorithm
                  + ", not "
                  + SoftwareKeys.describe(key)
                  + "."));
    }

    byte[] encoded = key.getEncoded();
    if (encoded == null) {
      throw ExceptionMapping.notExtractable();
    }
    if (!(key instanceof PublicKey)) {
      connection.recordFinding("more-key-specs", "getKeySpec", ExceptionMapping::keySpec);
    }

    try {
      return toSpec(key, encoded, kind);
    } finally {
      Arrays.fill(encoded, (byte) 0);
    }
  }

  @Override
  protected Key engineTranslateKey(Key key) throws InvalidKeyException {
    try {
      return translate(key);
    } catch (Exception e) {
      failures.record("translateKey", e, ProviderSearch.needsHsm(key));
      throw e;
    }
  }

  private Key translate(Key key) throws InvalidKeyException {
    if (key == null || !encoder.accepts(key.getAlgorithm())) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "This factory takes keys for "
                  + encoder.algorithm
                  + ", not "
                  + SoftwareKeys.describe(key)
                  + "."));
    }
    if (key instanceof HsmKey own && own.belongsTo(connection)) {
      return key;
    }

    try {
      return KeyObjects.of(connection, SoftwareKeys.importKey(connection.engine(), key, Map.of()));
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
  }

  private <T extends KeySpec> T toSpec(Key key, byte[] encoded, Class<T> kind)
      throws InvalidKeySpecException {
    boolean isPublic = key instanceof PublicKey;
    KeySpec spec = isPublic ? new X509EncodedKeySpec(encoded) : new PKCS8EncodedKeySpec(encoded);
    if (kind.isInstance(spec)) {
      return kind.cast(spec);
    }
    KeyFactory software = encoder.software();
    return software.getKeySpec(
        isPublic ? software.generatePublic(spec) : software.generatePrivate(spec), kind);
  }

  /** Refuses the encoding of the pair's other half, which newer factories of the JDK accept. */
  private KeySpec requireNot(KeySpec spec, Class<? extends KeySpec> refused)
      throws InvalidKeySpecException {
    if (spec == null || refused.isInstance(spec)) {
      throw Refusal.ofAnyProvider(
          new InvalidKeySpecException(
              "A key for "
                  + encoder.algorithm
                  + " is not made from "
                  + Quoting.type(spec)
                  + ": a public one needs an X509EncodedKeySpec, a private one a PKCS8EncodedKeySpec, or parts of the"
                  + " key."));
    }
    return spec;
  }

  /** Records that a valid key came in a form that AWS does not list. A refusal leaves no key. */
  private void recordUnlisted(HsmKey key, String form) throws InvalidKeySpecException {
    try {
      connection.recordFinding("more-key-specs", form, ExceptionMapping::keySpec);
    } catch (InvalidKeySpecException refusal) {
      try {
        connection.engine().destroy(key.handle());
      } catch (HsmException e) {
        refusal.addSuppressed(e);
      }
      throw refusal;
    }
  }

  private HsmKey importKey(KeySpec spec, long keyClass, long keyType, String name, byte[] encoded)
      throws InvalidKeySpecException {
    uses.finishes();
    try {
      KeyAttributesMap attributes = spec instanceof KeyAttributesMap map ? map : null;
      Map<String, Object> template =
          AttributeTemplates.forImport(attributes, keyClass, keyType, name, encoded);
      HsmKey key = KeyObjects.of(connection, connection.engine().importKey(template));
      if (LISTED_SPECS.stream().noneMatch(listed -> listed.isInstance(spec))) {
        recordUnlisted(key, spec.getClass().getSimpleName());
      }
      return key;
    } catch (HsmException e) {
      throw ExceptionMapping.keySpec(e);
    } finally {
      Arrays.fill(encoded, (byte) 0);
    }
  }
}
