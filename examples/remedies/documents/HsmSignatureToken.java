import eu.europa.esig.dss.token.KeyStoreSignatureTokenConnection;
import java.io.IOException;
import java.security.KeyStore.PasswordProtection;
import java.security.NoSuchAlgorithmException;
import java.security.Signature;

/**
 * Replaces DSS's {@code KeyStoreSignatureTokenConnection}, and signs with the provider of the
 * keystore {@code CloudHSM}. The signature has the same algorithms and certificates as with a key
 * in software. Digests stay in the JVM.
 *
 * <pre>
 * var token = new HsmSignatureToken(file, password);
 * DSSPrivateKeyEntry key = token.getKey(alias);
 * SignatureValue value = token.sign(toBeSigned, signatureAlgorithm, key);
 * </pre>
 *
 * <p><b>Symptom:</b> With RSA-PSS, signing fails with {@code Unable to sign : key destroyed}. With
 * EC, we infer that it fails with AWS's keys.
 *
 * <p><b>Reason:</b> DSS names no provider. It registers BouncyCastle, which gets RSA-PSS if it
 * comes before CloudHSM. For EC, we infer that the JDK picks SunEC.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Only the provider's algorithms work, so none with SHA-3. With RSA-PSS, use {@code sign}:
 *       {@code signDigest} needs an algorithm that AWS's provider lacks.
 *   <li>Each {@code getKey} searches the HSM, so call it once, and keep the entry.
 *   <li>The password opens only the file. CloudHSM's keystore ignores the password of a key.
 * </ul>
 */
public final class HsmSignatureToken extends KeyStoreSignatureTokenConnection {
  /** Opens the keystore file that has the certificates. */
  public HsmSignatureToken(String file, PasswordProtection password) throws IOException {
    super(file, "CloudHSM", password);
  }

  @Override
  protected Signature getSignatureInstance(String algorithm) throws NoSuchAlgorithmException {
    return Signature.getInstance(algorithm, getKeyStore().getProvider());
  }
}
