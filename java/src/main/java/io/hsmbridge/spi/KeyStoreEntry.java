package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.KeyObjects;
import io.hsmbridge.key.MldsaEncoding;
import io.hsmbridge.software.Software;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;

/** A key of the HSM as an entry of a keystore, with its attributes when they were read. */
record KeyStoreEntry(long handle, Map<String, Object> attributes) {

  /**
   * Reads the attributes of keys that a search found; another process may have destroyed some of
   * them since.
   */
  static List<KeyStoreEntry> readExisting(Engine engine, long... handles) {
    List<KeyStoreEntry> keys = new ArrayList<>();
    for (long handle : handles) {
      try {
        keys.add(new KeyStoreEntry(handle, engine.attributes(handle)));
      } catch (HsmException e) {
        if (!e.isMissingKey()) {
          throw e;
        }
      }
    }
    return keys;
  }

  String label() {
    return Values.text(attributes, Attributes.LABEL);
  }

  boolean isPrivateKey() {
    return Values.number(attributes, Attributes.CLASS) == Attributes.CLASS_PRIVATE_KEY;
  }

  boolean isPublicKey() {
    return Values.number(attributes, Attributes.CLASS) == Attributes.CLASS_PUBLIC_KEY;
  }

  boolean isPersistent() {
    return Values.flag(attributes, Attributes.TOKEN);
  }

  /** Returns the option that selects this key in a command; a label may select several. */
  String filter() {
    return String.format("--filter key-reference=0x%016x", handle);
  }

  Date created() {
    return new Date(Values.number(attributes, Attributes.CREATED));
  }

  /** Returns whether the first certificate of a chain is for this key. */
  boolean isCertifiedBy(List<? extends Certificate> chain) {
    return isPrivateKey() && !chain.isEmpty() && publicKey().equals(publicKeyOf(chain));
  }

  /** Returns the public half, to compare with {@link #publicKeyOf}. */
  ByteBuffer publicKey() {
    return normalise(Values.bytes(attributes, Attributes.PUBLIC_KEY_INFO));
  }

  /** Returns the public key in the first certificate of a chain. */
  static ByteBuffer publicKeyOf(List<? extends Certificate> chain) {
    return normalise(publicKeyInfo(chain.get(0)));
  }

  /** Returns the public key of a certificate as the HSM encodes it. */
  static byte[] publicKeyInfo(Certificate certificate) {
    PublicKey key = certificate.getPublicKey();
    return key instanceof RSAPublicKey rsa
        ? asPlainRsa(rsa).getEncoded()
        : MldsaEncoding.withoutNull(key.getEncoded());
  }

  /** Returns an RSA key as the HSM has it, also for a certificate that allows RSASSA-PSS only. */
  private static PublicKey asPlainRsa(RSAPublicKey key) {
    if (key.getAlgorithm().equals("RSA")) {
      return key;
    }
    try {
      return Software.keyFactory("RSA")
          .generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent()));
    } catch (GeneralSecurityException e) {
      return key;
    }
  }

  /** Removes a NULL that only some JDKs put into ML-DSA keys. */
  private static ByteBuffer normalise(byte[] info) {
    return ByteBuffer.wrap(MldsaEncoding.withoutNull(info));
  }

  HsmKey key(Connection connection) {
    return KeyObjects.of(connection, handle, attributes);
  }
}
