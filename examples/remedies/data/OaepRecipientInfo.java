import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.bouncycastle.operator.jcajce.JcaAlgorithmParametersConverter;

/**
 * Replaces {@code new JceKeyTransRecipientInfoGenerator(certificate)} in a sender of CMS, whose
 * padding an HSM in FIPS mode refuses. The recipient must be able to read OAEP with SHA-256.
 *
 * <p>A sender needs no HSM. Give neither this generator nor the content's encryptor the provider
 * CloudHSM.
 */
public final class OaepRecipientInfo {
  private OaepRecipientInfo() {}

  /** Returns what {@code addRecipientInfoGenerator} takes. */
  public static JceKeyTransRecipientInfoGenerator of(X509Certificate certificate)
      throws GeneralSecurityException {
    var sha256 = MGF1ParameterSpec.SHA256;
    var spec = new OAEPParameterSpec("SHA-256", "MGF1", sha256, PSource.PSpecified.DEFAULT);
    AlgorithmIdentifier oaep =
        new JcaAlgorithmParametersConverter()
            .getAlgorithmIdentifier(PKCSObjectIdentifiers.id_RSAES_OAEP, spec);
    return new JceKeyTransRecipientInfoGenerator(certificate, oaep);
  }
}
