package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.KeyObjects;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;

/**
 * Wraps and unwraps keys in the HSM, as a cipher was initialised to.
 *
 * @param key the wrapping key
 * @param parameter the mechanism's parameter; null if it has none
 */
record KeyWrapper(
    Connection connection,
    Transformation transformation,
    KeyInUse key,
    long mechanism,
    byte[] parameter) {

  /** Returns the work of an unwrapping whose attributes are refused before it has its data. */
  static Work unwrapRequest(Work ofCipher) {
    return Work.request("unwrap", ofCipher.key());
  }

  /** Returns the engine's result, which may begin with an IV. */
  byte[] wrap(Key payload) throws IllegalBlockSizeException, InvalidKeyException {
    if (!(payload instanceof HsmKey wrapped)) {
      throw Refusal.attach(
          "software-key-in-init",
          "wrap",
          new Work("wrap", key.use(handle -> handle)),
          new InvalidKeyException("Non CloudHsm key is not supported for this cipher operation."));
    }
    if (!wrapped.belongsTo(connection)) {
      throw Refusal.ofThisProvider(
          "a key of another provider instance",
          new InvalidKeyException(
              "The " + payload + " was made through another provider instance; use that one."));
    }

    try {
      byte[] result =
          key.finish(
              handle -> connection.engine().wrap(handle, mechanism, parameter, wrapped.handle()));
      wrapped.noteWork("Cipher");
      return result;
    } catch (HsmException e) {
      throw ExceptionMapping.wrap(e);
    }
  }

  /**
   * Returns the new key.
   *
   * @param kind as in {@link Cipher#unwrap}
   * @param attributes those that the program has given to {@code init}
   */
  Key unwrap(byte[] wrapped, String algorithm, int kind, Map<String, Object> attributes, Work work)
      throws InvalidKeyException, NoSuchAlgorithmException {
    if (kind == Cipher.PUBLIC_KEY) {
      throw Refusal.attach(
          "unsupported-algorithm",
          transformation.name() + " to unwrap a public key",
          work,
          new InvalidKeyException(
              "The HSM unwraps secret and private keys. A public key needs no wrapping: import it with a KeyFactory."));
    }
    Map<String, Object> template = templateFor(attributes, algorithm, kind);
    if (wrapped == null) {
      throw Refusal.ofAnyProvider(new InvalidKeyException("The wrapped key is null."));
    }

    try {
      long handle =
          key.finish(
              wrapping ->
                  connection.engine().unwrap(wrapping, mechanism, parameter, wrapped, template));
      connection.observer().succeeded(unwrapRequest(work));

      // A secret key gets the name that the caller asked for.
      return kind == Cipher.SECRET_KEY
          ? KeyObjects.ofSecret(
              connection, handle, SecretAlgorithm.ofName(algorithm).orElseThrow().standardName)
          : KeyObjects.of(connection, handle);
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
  }

  private Map<String, Object> templateFor(
      Map<String, Object> attributes, String algorithm, int kind)
      throws InvalidKeyException, NoSuchAlgorithmException {
    try {
      return AttributeTemplates.forUnwrapping(attributes, algorithm, kind);
    } catch (NoSuchAlgorithmException e) {
      // BouncyCastle tries to unwrap with RSA first, and decrypts the key if that fails.
      if (transformation.name().startsWith("RSA/")) {
        throw Refusal.ofThisProvider("unwrapping a key for " + algorithm, e);
      }
      throw e;
    }
  }
}
