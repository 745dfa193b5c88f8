import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigInteger;
import java.security.cert.X509Certificate;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import org.junit.jupiter.api.Test;

/**
 * Issues a certificate and a request, as the Javadoc of BouncyCastle's {@code
 * JcaX509v3CertificateBuilder} and {@code JcaPKCS10CertificationRequestBuilder} describes.
 */
class CertificatesTest {

  private static final X500Principal SUBJECT = new X500Principal("CN=device");

  @Test
  void issuesWithCloudHsm() throws Exception {
    var rsa = HsmContentSigners.of("SHA256withRSA", Application.privateKey("rsa"));
    issueAndVerify(rsa, "rsa", "SunRsaSign");
    var ec = HsmContentSigners.of("SHA256withECDSA", Application.privateKey("ec"));
    issueAndVerify(ec, "ec", "SunEC");
  }

  @Test
  void issuesWithEcAndNoProvider() throws Exception {
    var builder = new JcaContentSignerBuilder("SHA256withECDSA");
    issueAndVerify(builder.build(Application.privateKey("ec")), "ec", "SunEC");
  }

  private static void issueAndVerify(ContentSigner signer, String label, String jdk)
      throws Exception {
    X509Certificate issuer = Application.certificate(label);
    var key = issuer.getPublicKey();

    var request = new JcaPKCS10CertificationRequestBuilder(SUBJECT, key).build(signer);
    var verifier = new JcaContentVerifierProviderBuilder().setProvider(jdk).build(key);
    assertTrue(request.isSignatureValid(verifier));

    var builder =
        new JcaX509v3CertificateBuilder(
            issuer, BigInteger.ONE, issuer.getNotBefore(), issuer.getNotAfter(), SUBJECT, key);
    new JcaX509CertificateConverter().getCertificate(builder.build(signer)).verify(key, jdk);
    Application.assertHsmDid("sign", label);
  }
}
