import com.nimbusds.jose.JWSSigner;
import java.security.Security;
import java.util.Objects;

/**
 * Lets a signer of Nimbus sign with a private key in the HSM. It gives up nothing.
 *
 * <pre>jwt.sign(HsmJwsSigners.inHsm(new RSASSASigner(privateKey)));</pre>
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
