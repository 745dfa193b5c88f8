import java.security.PrivateKey;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Signers for BouncyCastle's CMS, certificates and CSRs. They replace those of a {@code
 * JcaContentSignerBuilder} with the provider {@code BC}, or with none.
 *
 * <p>Only the HSM's algorithms are available. Keep your own provider for digests and to verify.
 */
public final class HsmContentSigners {
  private HsmContentSigners() {}

  /** Returns a signer for one thread. The algorithm is a name such as {@code SHA256withECDSA}. */
  public static ContentSigner of(String algorithm, PrivateKey key)
      throws OperatorCreationException {
    return new JcaContentSignerBuilder(algorithm).setProvider("CloudHSM").build(key);
  }
}
