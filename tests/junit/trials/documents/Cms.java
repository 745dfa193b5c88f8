import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.security.cert.X509Certificate;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.cms.CMSObjectIdentifiers;
import org.bouncycastle.asn1.cms.ContentInfo;
import org.bouncycastle.asn1.cms.SignedData;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.CMSSignedData;
import org.bouncycastle.cms.SignerInformation;
import org.bouncycastle.cms.jcajce.JcaSimpleSignerInfoVerifierBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/** Checks CMS signatures with BouncyCastle's software provider. */
final class Cms {
  private static final BouncyCastleProvider SOFTWARE = new BouncyCastleProvider();

  private Cms() {}

  static SignedData parse(byte[] signature) throws IOException {
    // A PDF pads its signature with zeros, so read only the first object.
    ContentInfo info = ContentInfo.getInstance(new ASN1InputStream(signature).readObject());
    return SignedData.getInstance(info.getContent());
  }

  /** Fails unless the HSM has made a detached signature with the key of a label. */
  static void assertSignedByHsm(byte[] content, byte[] signature, String label) throws Exception {
    X509Certificate certificate = Application.certificate(label);
    var verifier = new JcaSimpleSignerInfoVerifierBuilder().setProvider(SOFTWARE);

    var info = new ContentInfo(CMSObjectIdentifiers.signedData, parse(signature));
    var signed = new CMSSignedData(new CMSProcessableByteArray(content), info);
    SignerInformation signer = signed.getSignerInfos().iterator().next();

    assertTrue(signer.verify(verifier.build(certificate)));
    Application.assertHsmDid("sign", label);
  }
}
