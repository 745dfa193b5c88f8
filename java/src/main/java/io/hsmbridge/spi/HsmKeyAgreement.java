package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.Curve;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.key.SoftwareKeys;
import io.hsmbridge.text.Quoting;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECParameterSpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.SecretKeySpec;

/**
 * ECDH, with or without a KDF of ANSI X9.63. The result is a key in the HSM, or bytes if the HSM
 * allows that.
 */
final class HsmKeyAgreement extends KeyAgreementSpi {

  /** The name of a shared secret in TLS; JSSE needs its bytes. */
  private static final String PREMASTER = "TlsPremasterSecret";

  /**
   * Object identifiers by which CMS asks for an AES key: of 16 bytes, plus 4 times the captured
   * digit.
   */
  private static final Pattern AES_IDENTIFIER =
      Pattern.compile("2\\.16\\.840\\.1\\.101\\.3\\.4\\.1\\.([24]?)[1-8]");

  private final Connection connection;
  private final Failures failures;
  private final long kdf;
  private KeyInUse key;
  private Optional<Curve> curve;
  private byte[] sharedInfo;
  private KeyAttributesMap attributes;
  private byte[] peer;

  HsmKeyAgreement(Connection connection, long kdf) {
    this.connection = connection;
    this.failures = new Failures(connection, "KeyAgreement");
    this.kdf = kdf;
  }

  @Override
  protected void engineInit(Key newKey, SecureRandom random) throws InvalidKeyException {
    try {
      use(newKey, new byte[0], null);
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  @Override
  protected void engineInit(Key newKey, AlgorithmParameterSpec parameters, SecureRandom random)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    try {
      if (parameters == null || parameters instanceof KeyAttributesMap) {
        use(newKey, new byte[0], (KeyAttributesMap) parameters);
      } else if (parameters instanceof EcdhWithX963KdfParamSpec spec
          && kdf != Mechanisms.KDF_NULL) {
        use(newKey, spec.getSharedInfo(), spec.getKeyAttributes());
      } else if (kdf != Mechanisms.KDF_NULL && keyingMaterial(parameters).isPresent()) {
        use(newKey, keyingMaterial(parameters).get(), null);
        connection.recordFinding("ecdh-bouncycastle-spec", "", ExceptionMapping::parameters);
      } else {
        throw Refusal.ofAnyProvider(
            new InvalidAlgorithmParameterException(
                "This key agreement takes a KeyAttributesMap"
                    + (kdf == Mechanisms.KDF_NULL ? "" : " or an" + " EcdhWithX963KdfParamSpec")
                    + ", not "
                    + Quoting.type(parameters)
                    + "."));
      }
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  @Override
  protected Key engineDoPhase(Key otherKey, boolean lastPhase) throws InvalidKeyException {
    try {
      return doPhase(otherKey, lastPhase);
    } catch (Exception e) {
      failures.record("doPhase", e);
      throw e;
    }
  }

  private Key doPhase(Key otherKey, boolean lastPhase) throws InvalidKeyException {
    if (key == null) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException(
              "The key agreement is not initialised: call init with a private key."));
    }
    if (peer != null) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException(
              "Phase already executed: generate the secret, or call init again."));
    }
    if (!lastPhase) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException("Only two party agreement supported, lastPhase must be true."));
    }
    peer = encodePeer(otherKey);
    return null;
  }

  @Override
  protected byte[] engineGenerateSecret() {
    try {
      byte[] secret = rawSecret();
      peer = null;
      return secret;
    } catch (Exception e) {
      failures.record("generateSecret", e);
      throw e;
    }
  }

  @Override
  protected int engineGenerateSecret(byte[] room, int offset) throws ShortBufferException {
    try {
      byte[] secret = rawSecret();
      if (secret.length > room.length - offset) {
        throw Refusal.ofAnyProvider(
            new ShortBufferException(
                "The secret has "
                    + secret.length
                    + " bytes, and "
                    + (room.length - offset)
                    + " are left in the array."));
      }
      System.arraycopy(secret, 0, room, offset, secret.length);
      Arrays.fill(secret, (byte) 0);
      peer = null;
      return secret.length;
    } catch (Exception e) {
      failures.record("generateSecret", e);
      throw e;
    }
  }

  @Override
  protected SecretKey engineGenerateSecret(String algorithm)
      throws NoSuchAlgorithmException, InvalidKeyException {
    try {
      return deriveKey(algorithm);
    } catch (Exception e) {
      failures.record("generateSecret", e);
      throw e;
    }
  }

  private SecretKey deriveKey(String algorithm)
      throws NoSuchAlgorithmException, InvalidKeyException {
    Matcher aes = AES_IDENTIFIER.matcher(algorithm);
    boolean isAesOid = aes.matches();
    Optional<SecretAlgorithm> known =
        isAesOid ? Optional.of(SecretAlgorithm.AES) : SecretAlgorithm.ofName(algorithm);
    if (known.isEmpty() && !PREMASTER.equalsIgnoreCase(algorithm)) {
      throw Refusal.ofAnyProvider(
          new NoSuchAlgorithmException(
              "The HSM derives keys for AES, DESede, GenericSecret, HmacSHA1 to HmacSHA512 and "
                  + PREMASTER
                  + ", not for "
                  + algorithm
                  + "."));
    }
    requirePeer();

    try {
      SecretKey secret;
      if (known.isEmpty()) {
        byte[] value = deriveValue();
        secret = new SecretKeySpec(value, PREMASTER);
        Arrays.fill(value, (byte) 0);
      } else {
        Map<String, Object> template = AttributeTemplates.of(attributes);
        if (isAesOid) {
          AttributeTemplates.putExpected(
              template, Attributes.VALUE_LEN, 16L + 4 * Integer.parseInt("0" + aes.group(1)));
        }
        complete(template, known.get());
        Engine engine = connection.engine();
        long derived =
            key.finish(base -> engine.derive(base, Mechanisms.ECDH1_DERIVE, parameter(), template));
        secret = KeyObjects.ofSecret(connection, derived, known.get().standardName);
      }

      peer = null;
      return secret;
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.during(work(), new InvalidKeyException(e.getMessage(), e));
    }
  }

  private void use(Key newKey, byte[] newSharedInfo, KeyAttributesMap newAttributes)
      throws InvalidKeyException {
    key = KeyInUse.release(key);
    peer = null;
    if (!(newKey instanceof PrivateKey) || !isEc(newKey)) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "ECDH needs a private EC key, not " + SoftwareKeys.describe(newKey) + "."));
    }
    curve = curveOf(newKey);
    key = new KeyInUse(connection, "KeyAgreement", newKey, Map.of(Attributes.DERIVE, true));
    sharedInfo = newSharedInfo;
    attributes = newAttributes == null ? null : new KeyAttributesMap(newAttributes);
  }

  /**
   * Returns the peer's encoded key. Refuses one on another curve, and lets the engine check a
   * software key.
   */
  private byte[] encodePeer(Key otherKey) throws InvalidKeyException {
    if (!(otherKey instanceof PublicKey)
        || !isEc(otherKey)
        || !"X.509".equals(otherKey.getFormat())) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "ECDH needs a public EC key, not " + SoftwareKeys.describe(otherKey) + "."));
    }
    if (otherKey instanceof ECPublicKey && curve.isPresent() && !curve.equals(curveOf(otherKey))) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "The two keys of an ECDH key agreement are on one curve; the public key is not on "
                  + curve.get()
                  + "."));
    }

    if (!(otherKey instanceof HsmKey)) {
      try {
        SoftwareKeys.check(connection.engine(), otherKey);
      } catch (HsmException e) {
        throw ExceptionMapping.invalidKey(e);
      }
    }
    return otherKey.getEncoded();
  }

  /** Completes a template. Without a KDF and a length, the key gets the whole shared secret. */
  private Map<String, Object> complete(Map<String, Object> template, SecretAlgorithm algorithm)
      throws InvalidAlgorithmParameterException {
    boolean whole = kdf == Mechanisms.KDF_NULL && algorithm != SecretAlgorithm.DESEDE;
    if (whole && !template.containsKey(Attributes.VALUE_LEN)) {
      AttributeTemplates.putExpected(template, Attributes.KEY_TYPE, algorithm.keyType);
    } else {
      algorithm.complete(template);
    }
    return template;
  }

  private byte[] rawSecret() {
    requirePeer();
    try {
      return deriveValue();
    } catch (HsmException e) {
      throw ExceptionMapping.agreement(e);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.during(work(), new IllegalStateException(e.getMessage(), e));
    }
  }

  private byte[] deriveValue() throws InvalidAlgorithmParameterException {
    Map<String, Object> template =
        complete(AttributeTemplates.of(attributes), SecretAlgorithm.GENERIC_SECRET);
    Engine engine = connection.engine();
    return key.finish(
        handle -> engine.deriveValue(handle, Mechanisms.ECDH1_DERIVE, parameter(), template));
  }

  /** The peer's key identifies an agreement. */
  private Work work() {
    return new Work("derive", 0).with(peer);
  }

  private byte[] parameter() {
    return Parameters.ecdh(kdf, sharedInfo, peer);
  }

  private void requirePeer() {
    if (key == null || peer == null) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException(
              "The key agreement lacks the other side's key: call init, then doPhase."));
    }
  }

  /**
   * Reads BouncyCastle's {@code UserKeyingMaterialSpec}, as used by CMS, by reflection: we have no
   * dependencies.
   */
  private static Optional<byte[]> keyingMaterial(AlgorithmParameterSpec parameters) {
    try {
      return Optional.of(
          (byte[]) parameters.getClass().getMethod("getUserKeyingMaterial").invoke(parameters));
    } catch (ReflectiveOperationException | ClassCastException e) {
      return Optional.empty();
    }
  }

  private static boolean isEc(Key candidate) {
    return Arrays.asList("EC", "ECDSA", "ECDH").contains(candidate.getAlgorithm());
  }

  private static Optional<Curve> curveOf(Key candidate) {
    ECParameterSpec parameters = candidate instanceof ECKey ec ? ec.getParams() : null;
    return parameters == null ? Optional.empty() : Curve.ofParameters(parameters);
  }
}
