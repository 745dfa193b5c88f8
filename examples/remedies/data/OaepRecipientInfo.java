import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.bouncycastle.operator.GenericKey;
import org.bouncycastle.operator.OperatorException;
import org.bouncycastle.operator.jcajce.JcaAlgorithmParametersConverter;
import org.bouncycastle.operator.jcajce.JceAsymmetricKeyWrapper;

/**
 * Replaces {@code new JceKeyTransRecipientInfoGenerator(certificate)} in a sender of CMS. It pads
 * the message's key with OAEP, and needs no HSM.
 *
 * <pre>{@code
 * generator.addRecipientInfoGenerator(OaepRecipientInfo.of(certificate));
 * }</pre>
 *
 * <p><b>Symptom:</b> The recipient gets
 * {@code This HSM is in FIPS mode, which does not allow RSA_PKCS to decrypt}. Or the sender's own
 * HSM fills up with session keys.
 *
 * <p><b>Reason:</b> By default, a sender pads with PKCS#1 v1.5, and only the sender can change
 * that. With the provider CloudHSM, it generates each message's key in the HSM, and never destroys
 * it.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The recipient must be able to read OAEP with SHA-256.
 *   <li>Stored messages with PKCS#1 v1.5 do not open in FIPS mode. Encrypt them again while you
 *       still have the key in software.
 *   <li>It refuses the provider CloudHSM, and a message's key that is in the HSM. The content's
 *       encryptor has generated that one key by then. If your client lets keys leave the HSM in
 *       clear, BouncyCastle passes on only their bytes, and this class cannot tell.
 * </ul>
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
    return new JceKeyTransRecipientInfoGenerator(certificate, new InSoftware(oaep, certificate));
  }

  /** The generator passes its provider and each message's key to this wrapper. */
  private static final class InSoftware extends JceAsymmetricKeyWrapper {
    InSoftware(AlgorithmIdentifier oaep, X509Certificate certificate) {
      super(oaep, certificate.getPublicKey());
    }

    @Override
    public JceAsymmetricKeyWrapper setProvider(Provider provider) {
      refuseHsm(provider.getName());
      return super.setProvider(provider);
    }

    @Override
    public JceAsymmetricKeyWrapper setProvider(String name) {
      refuseHsm(name);
      return super.setProvider(name);
    }

    @Override
    public byte[] generateWrappedKey(GenericKey key) throws OperatorException {
      // By name, because a sender may not have CloudHSM's jar.
      if (key.getRepresentation().getClass().getName().startsWith("com.amazonaws.cloudhsm.")) {
        throw new OperatorException(
            "The message's key is in the HSM, and would stay there. Register CloudHSM last, and do"
                + " not make it the provider of the content's encryptor");
      }
      return super.generateWrappedKey(key);
    }

    private static void refuseHsm(String provider) {
      if ("CloudHSM".equals(provider)) {
        throw new IllegalArgumentException("A sender needs no HSM. Do not name CloudHSM");
      }
    }
  }
}
