import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringReader;
import java.io.StringWriter;
import java.security.PublicKey;
import java.security.Security;
import javax.xml.crypto.dsig.XMLSignature;
import javax.xml.crypto.dsig.XMLSignatureFactory;
import javax.xml.crypto.dsig.dom.DOMValidateContext;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.dom.DOMSource;
import javax.xml.transform.stream.StreamResult;
import org.w3c.dom.Document;
import org.xml.sax.InputSource;

/** Makes XML documents, and checks their signatures with the JDK alone. */
final class Xml {
  private Xml() {}

  static Document parse(String text) throws Exception {
    DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultNSInstance();
    return factory.newDocumentBuilder().parse(new InputSource(new StringReader(text)));
  }

  static Document order(String item) throws Exception {
    return parse("<order><item>" + item + "</item></order>");
  }

  /** Returns a document's text without the signature's value, which can be random. */
  static String withoutSignatureValue(Document document) throws Exception {
    var text = new StringWriter();
    var writer = TransformerFactory.newDefaultInstance().newTransformer();
    writer.transform(new DOMSource(document), new StreamResult(text));
    return text.toString().replaceAll("(?s)SignatureValue>.*SignatureValue>", "");
  }

  /** Fails unless the HSM has signed the document with the key of a label. */
  static void assertSignedByHsm(Document document, String label) throws Exception {
    PublicKey key = Application.certificate(label).getPublicKey();
    var element = document.getElementsByTagNameNS(XMLSignature.XMLNS, "Signature").item(0);
    var context = new DOMValidateContext(key, element);
    context.setProperty(
        "org.jcp.xml.dsig.internal.dom.SignatureProvider",
        Security.getProvider(key.getAlgorithm().equals("EC") ? "SunEC" : "SunRsaSign"));

    XMLSignatureFactory jdk = XMLSignatureFactory.getInstance("DOM", "XMLDSig");
    assertTrue(jdk.unmarshalXMLSignature(context).validate(context));
    Application.assertHsmDid("sign", label);
  }
}
