import java.util.List;
import javax.xml.crypto.dsig.CanonicalizationMethod;
import javax.xml.crypto.dsig.DigestMethod;
import javax.xml.crypto.dsig.SignatureMethod;
import javax.xml.crypto.dsig.Transform;
import javax.xml.crypto.dsig.XMLSignature;
import javax.xml.crypto.dsig.XMLSignatureFactory;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import javax.xml.crypto.dsig.keyinfo.KeyInfo;
import javax.xml.crypto.dsig.spec.C14NMethodParameterSpec;
import javax.xml.crypto.dsig.spec.TransformParameterSpec;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** The JDK's own XML signatures, as in the sample GenEnveloped of that API. */
class JdkXmlTest {
  private static final String RSA_PSS = SignatureMethod.SHA256_RSA_MGF1;

  @Test
  void signsWithRsa() throws Exception {
    sign("rsa", SignatureMethod.RSA_SHA256);
  }

  @Test
  void signsWithPss() throws Exception {
    sign("rsa", RSA_PSS);
  }

  @Test
  void signsWithEc() throws Exception {
    sign("ec", SignatureMethod.ECDSA_SHA256);
  }

  private static void sign(String label, String method) throws Exception {
    Document document = Xml.order("book");
    var context = new DOMSignContext(Application.privateKey(label), document.getDocumentElement());
    envelopedSignature(method, null).sign(context);

    Xml.assertSignedByHsm(document, label);
  }

  static XMLSignature envelopedSignature(String method, KeyInfo keyInfo) throws Exception {
    XMLSignatureFactory factory = XMLSignatureFactory.getInstance("DOM");
    var digest = factory.newDigestMethod(DigestMethod.SHA256, null);
    var enveloped = factory.newTransform(Transform.ENVELOPED, (TransformParameterSpec) null);
    var whole = factory.newReference("", digest, List.of(enveloped), null, null);
    var exclusive =
        factory.newCanonicalizationMethod(
            CanonicalizationMethod.EXCLUSIVE, (C14NMethodParameterSpec) null);

    var signedInfo =
        factory.newSignedInfo(exclusive, factory.newSignatureMethod(method, null), List.of(whole));
    return factory.newXMLSignature(signedInfo, keyInfo);
  }
}
