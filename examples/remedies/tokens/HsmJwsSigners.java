import com.nimbusds.jose.JWSSigner;
import java.security.Security;
import java.util.Objects;

/**
 * Lets Nimbus's {@code RSASSASigner} or {@code ECDSASigner} sign with a private key in the HSM. It
 * covers PS256 to PS512, and ES256 to ES512.
 *
 * <pre>{@code
 * jwt.sign(HsmJwsSigners.inHsm(new RSASSASigner(privateKey)));
 * }</pre>
 *
 * <p><b>Symptom:</b> PS256 fails with
 * {@code Invalid private RSA key: Can not access private key components}. ES256 may fail with AWS.
 *
 * <p><b>Reason:</b> Nimbus names no provider. For RSA-PSS, the JDK chooses its own provider before
 * it sees the key. For ECDSA, it may give the HSM's key to its own provider too.
 *
 * <p><b>Limits:</b> The signer then takes only a key of the HSM. The tokens stay the same.
 */
public final class HsmJwsSigners {
  private HsmJwsSigners() {}

  /** Names the provider in an {@code RSASSASigner} or {@code ECDSASigner}, and returns it. */
  public static JWSSigner inHsm(JWSSigner signer) {
    var hsm = Objects.requireNonNull(Security.getProvider("CloudHSM"), "Register CloudHSM first");
    signer.getJCAContext().setProvider(hsm);
    return signer;
  }
}
