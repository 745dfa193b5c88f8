package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.software.Software;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.function.Function;

/** Reads the secret numbers of a private key that the HSM returns in clear. */
final class ClearKey {

  private ClearKey() {}

  /** Reads a part of a key through an interface of the algorithm's software keys; null if it stays in the HSM. */
  static <K extends PrivateKey, T> T part(HsmKey key, String algorithm, Class<K> kind, Function<K, T> part) {
    byte[] encoded = key.getEncoded();
    if (encoded == null) {
      return null;
    }
    try {
      PrivateKey software = Software.keyFactory(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      return part.apply(kind.cast(software));
    } catch (GeneralSecurityException e) {
      throw new InternalException("The engine returned the " + key + " in a form that this JDK cannot read.", e);
    } finally {
      Arrays.fill(encoded, (byte) 0);
    }
  }
}
