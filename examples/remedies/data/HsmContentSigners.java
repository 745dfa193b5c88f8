import java.security.PrivateKey;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Replaces BouncyCastle's {@code JcaContentSignerBuilder} with the provider {@code BC} or with
 * none, for CMS, certificates and CSRs. RSA, PSS and ECDSA keep their algorithm identifiers.
 *
 * <pre>{@code
 * ContentSigner signer = HsmContentSigners.of("SHA256withECDSA", privateKey);
 * }</pre>
 *
 * <p><b>Symptom:</b> With the provider {@code BC}, an RSA signature fails with
 * {@code exception obtaining signature: java.lang.IllegalStateException: key destroyed}. The key
 * still exists. With no provider, an EC key may fail with AWS.
 *
 * <p><b>Reason:</b> BouncyCastle's provider needs the key's secret numbers, and gets null. With no
 * provider, the JDK may give an EC key to its own.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Only the HSM's algorithms are available. Keep your own provider for digests and to verify.
 *   <li>With PSS, the salt is as long as the hash. For another length, BouncyCastle would ask
 *       CloudHSM for {@code AlgorithmParameters}, which AWS does not list. Then use BouncyCastle's
 *       builder with no provider, and do not register its provider before CloudHSM.
 * </ul>
 */
public final class HsmContentSigners {
  private HsmContentSigners() {}

  /** Returns a signer for one thread. The algorithm is a name such as {@code SHA256withECDSA}. */
  public static ContentSigner of(String algorithm, PrivateKey key)
      throws OperatorCreationException {
    return new JcaContentSignerBuilder(algorithm).setProvider("CloudHSM").build(key);
  }
}
