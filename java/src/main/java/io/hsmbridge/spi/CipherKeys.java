package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Values;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.SoftwareKeys;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAKey;
import java.util.Arrays;
import java.util.Map;
import javax.crypto.SecretKey;

/** Checks the kind of a cipher's key, and finds its size. */
final class CipherKeys {

  private CipherKeys() {}

  /** Refuses a key of another algorithm, or the wrong half of a pair for the mode. */
  static void requireKind(Transformation transformation, int mode, Key candidate, Work work)
      throws InvalidKeyException {
    boolean isEncrypting = Transformation.isEncrypting(mode);
    Class<? extends Key> half = isEncrypting ? PublicKey.class : PrivateKey.class;
    Class<? extends Key> kind =
        transformation.keyAlgorithm().equals("RSA") ? half : SecretKey.class;

    if (!kind.isInstance(candidate) || !transformation.hasKeysFor(candidate.getAlgorithm())) {
      String wantedHalf = isEncrypting ? "a public " : "a private ";
      String wanted = kind == SecretKey.class ? "a secret " : wantedHalf;
      String message =
          transformation.name()
              + " needs "
              + wanted
              + transformation.keyAlgorithm()
              + " key to "
              + Transformation.verb(mode)
              + ", not "
              + SoftwareKeys.describe(candidate)
              + ".";
      if (kind == half && candidate instanceof RSAKey) {
        throw Refusal.attach(
            "unsupported-algorithm",
            transformation.name() + " with the other key of the pair",
            work,
            new InvalidKeyException(message));
      }
      if (candidate != null && "Rijndael".equalsIgnoreCase(candidate.getAlgorithm())) {
        throw Refusal.ofThisProvider("a key for Rijndael", new InvalidKeyException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidKeyException(message));
    }
  }

  /** Returns the length of a key in bits. */
  static int size(Connection connection, Key key) throws InvalidKeyException {
    if (key instanceof RSAKey rsa) {
      return rsa.getModulus().bitLength();
    }
    if (key instanceof HsmKey secret && secret.belongsTo(connection)) {
      return secretBits(connection, secret);
    }
    byte[] encoded = key == null ? null : key.getEncoded();
    if (encoded == null) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException("The size of this key is unknown: it has no encoding."));
    }
    Arrays.fill(encoded, (byte) 0);
    return encoded.length * Byte.SIZE;
  }

  private static int secretBits(Connection connection, HsmKey secret) throws InvalidKeyException {
    try {
      Map<String, Object> attributes = connection.engine().attributes(secret.handle());
      return Math.toIntExact(Values.number(attributes, Attributes.VALUE_LEN) * Byte.SIZE);
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
  }
}
