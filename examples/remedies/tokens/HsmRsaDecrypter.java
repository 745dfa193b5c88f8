import com.nimbusds.jose.JWEDecrypterOption;
import com.nimbusds.jose.crypto.RSADecrypter;
import com.nimbusds.jose.crypto.opts.CipherMode;
import java.security.PrivateKey;
import java.util.HashSet;
import java.util.Set;

/**
 * Replaces Nimbus's {@code RSADecrypter}. It decrypts each token's key into memory, as with a key
 * in software, instead of unwrapping it into the HSM. The private key needs {@code decrypt=true}.
 *
 * <p>It needs Nimbus 10.4 or newer. Name no provider: Nimbus would ask it for {@code
 * AlgorithmParameters}, which AWS lacks.
 */
public final class HsmRsaDecrypter extends RSADecrypter {

  public HsmRsaDecrypter(PrivateKey privateKey) {
    this(privateKey, null, Set.of());
  }

  public HsmRsaDecrypter(
      PrivateKey privateKey, Set<String> deferredCriticalHeaders, Set<JWEDecrypterOption> options) {
    super(privateKey, deferredCriticalHeaders, withoutUnwrapping(options));
  }

  private static Set<JWEDecrypterOption> withoutUnwrapping(Set<JWEDecrypterOption> options) {
    Set<JWEDecrypterOption> all = options == null ? new HashSet<>() : new HashSet<>(options);
    all.add(CipherMode.ENCRYPT_DECRYPT);
    return all;
  }
}
