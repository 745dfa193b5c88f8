import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEDecrypterOption;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.crypto.RSADecrypter;
import com.nimbusds.jose.crypto.opts.CipherMode;
import com.nimbusds.jose.jca.JWEJCAContext;
import com.nimbusds.jose.util.Base64URL;
import java.security.PrivateKey;
import java.security.Provider;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Replaces Nimbus's {@code RSADecrypter}, for RSA-OAEP with SHA-1, SHA-256, SHA-384 and SHA-512.
 * The HSM decrypts each token's key instead of unwrapping it.
 *
 * <pre>{@code
 * jwt.decrypt(new HsmRsaDecrypter(privateKey));
 * }</pre>
 *
 * <p><b>Symptom:</b> The HSM fills up with session keys. With A128CBC-HS256, decryption fails at
 * once: {@code "secretKeyBytes" is null}.
 *
 * <p><b>Reason:</b> Nimbus unwraps each token's key into the HSM, where it cannot read the bytes,
 * and never destroys it.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The private key needs {@code decrypt=true}. Each token's key is in the JVM's memory, as
 *       with a key in software.
 *   <li>It refuses RSA1_5. For that algorithm, Nimbus hides each failure behind a random key, so an
 *       outage of the HSM would look like a damaged token. In FIPS mode, AWS refuses it too.
 *   <li>It refuses CloudHSM in its {@code getJCAContext()}. The JDK finds the HSM by the key.
 *   <li>It needs Nimbus 10.4 or newer, and Spring Boot 3 brings older ones. With 9.37, keep
 *       {@code RSADecrypter}, which always decrypts the token's key. Upgrade from 9.47, which
 *       Spring's Authorization Server can bring: it always unwraps.
 * </ul>
 */
public final class HsmRsaDecrypter extends RSADecrypter {

  public HsmRsaDecrypter(PrivateKey privateKey) {
    this(privateKey, null, Set.of());
  }

  public HsmRsaDecrypter(
      PrivateKey privateKey, Set<String> deferredCriticalHeaders, Set<JWEDecrypterOption> options) {
    super(privateKey, deferredCriticalHeaders, withoutUnwrapping(options));
  }

  @Override
  public Set<JWEAlgorithm> supportedJWEAlgorithms() {
    return super.supportedJWEAlgorithms().stream()
        .filter(algorithm -> !isRsa15(algorithm))
        .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public byte[] decrypt(
      JWEHeader header, Base64URL encryptedKey, Base64URL iv, Base64URL cipherText, Base64URL tag,
      byte[] aad) throws JOSEException {
    if (isRsa15(header.getAlgorithm())) {
      throw new JOSEException("RSA1_5 is refused. Have the sender use RSA-OAEP-256");
    }

    JWEJCAContext named = getJCAContext();
    if (isHsm(named.getKeyEncryptionProvider())
        || isHsm(named.getContentEncryptionProvider())
        || isHsm(named.getMACProvider())) {
      throw new JOSEException(
          "The JCA context must not name CloudHSM: Nimbus would ask it for AlgorithmParameters,"
              + " or give it the content. Set no provider");
    }
    return super.decrypt(header, encryptedKey, iv, cipherText, tag, aad);
  }

  private static boolean isRsa15(JWEAlgorithm algorithm) {
    return algorithm != null && algorithm.getName().equals("RSA1_5");
  }

  private static boolean isHsm(Provider provider) {
    return provider != null && provider.getName().equals("CloudHSM");
  }

  private static Set<JWEDecrypterOption> withoutUnwrapping(Set<JWEDecrypterOption> options) {
    Set<JWEDecrypterOption> all = options == null ? new HashSet<>() : new HashSet<>(options);
    all.add(CipherMode.ENCRYPT_DECRYPT);
    return all;
  }
}
