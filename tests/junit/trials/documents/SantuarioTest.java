import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.OutputStream;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import javax.xml.crypto.dsig.SignatureMethod;
import javax.xml.namespace.QName;
import javax.xml.stream.XMLStreamWriter;
import org.apache.xml.security.Init;
import org.apache.xml.security.algorithms.JCEMapper;
import org.apache.xml.security.algorithms.MessageDigestAlgorithm;
import org.apache.xml.security.encryption.XMLCipher;
import org.apache.xml.security.signature.XMLSignature;
import org.apache.xml.security.stax.ext.SecurePart;
import org.apache.xml.security.stax.ext.XMLSec;
import org.apache.xml.security.stax.ext.XMLSecurityConstants;
import org.apache.xml.security.stax.ext.XMLSecurityProperties;
import org.apache.xml.security.transforms.Transforms;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** Apache Santuario, as in its samples CreateSignature and Decrypter. */
class SantuarioTest {
  private static final int DOCUMENTS = 100;
  private static final String LARGE = "x".repeat(20_000);

  @BeforeAll
  static void start() {
    Init.init();
  }

  @AfterEach
  void restoreTheNamesThatTheStreamingCodeHasReplaced() {
    JCEMapper.registerDefaultAlgorithms();
  }

  @Test
  void signsWithRsa() throws Exception {
    Document document = Xml.order("book");
    sign(new XMLSignature(document, "", XMLSignature.ALGO_ID_SIGNATURE_RSA_SHA256), "rsa");
  }

  @Test
  void signsWithPss() throws Exception {
    Document document = Xml.order("book");
    sign(new XMLSignature(document, "", XMLSignature.ALGO_ID_SIGNATURE_RSA_SHA256_MGF1), "rsa");
  }

  @Test
  void signsWithEc() throws Exception {
    Document document = Xml.order("book");
    sign(new XMLSignature(document, "", XMLSignature.ALGO_ID_SIGNATURE_ECDSA_SHA256), "ec");
  }

  @Test
  void signsAStream() throws Exception {
    var properties = new XMLSecurityProperties();
    properties.addAction(XMLSecurityConstants.SIGNATURE);
    properties.setSignatureAlgorithm(SignatureMethod.RSA_SHA256);
    properties.setSignatureKey(Application.privateKey("streaming"));
    properties.setSignatureCerts(new X509Certificate[] {Application.certificate("streaming")});
    properties.addSignaturePart(new SecurePart(new QName("item"), SecurePart.Modifier.Element));

    XMLStreamWriter writer =
        XMLSec.getOutboundXMLSec(properties)
            .processOutMessage(OutputStream.nullOutputStream(), "UTF-8");
    writer.writeStartElement("order");
    writer.writeEmptyElement("item");
    writer.writeEndElement();
    writer.close();

    assertNull(Application.privateKey("streaming"));
  }

  @Test
  void decryptsManyDocuments() throws Exception {
    PrivateKey privateKey = Application.privateKey("rsa");
    for (int i = 0; i < DOCUMENTS; i++) {
      assertEquals("book", decrypt(encryptedOrder("book"), privateKey));
    }
    Application.assertHsmDid("unwrap", "rsa");
  }

  @Test
  void decryptsLargeDocument() throws Exception {
    assertEquals(LARGE, decrypt(encryptedOrder(LARGE), Application.privateKey("rsa")));
    Application.assertHsmDid("unwrap", "rsa");
  }

  private static void sign(XMLSignature signature, String label) throws Exception {
    sign(signature, Application.privateKey(label), Application.certificate(label));
    Xml.assertSignedByHsm(signature.getDocument(), label);
  }

  static Document sign(XMLSignature signature, PrivateKey key, X509Certificate certificate)
      throws Exception {
    Document document = signature.getDocument();
    document.getDocumentElement().appendChild(signature.getElement());

    var transforms = new Transforms(document);
    transforms.addTransform(Transforms.TRANSFORM_ENVELOPED_SIGNATURE);
    signature.addDocument("", transforms, MessageDigestAlgorithm.ALGO_ID_DIGEST_SHA256);
    signature.addKeyInfo(certificate);
    signature.sign(key);
    return document;
  }

  static String decrypt(Document document, PrivateKey privateKey) throws Exception {
    XMLCipher cipher = XMLCipher.getInstance();
    cipher.init(XMLCipher.DECRYPT_MODE, null);
    cipher.setKEK(privateKey);
    cipher.doFinal(document, XmlSender.encryptedDataOf(document));
    return document.getDocumentElement().getTextContent();
  }

  private static Document encryptedOrder(String item) throws Exception {
    var sender = new XmlSender(XMLCipher.AES_256_GCM);
    PublicKey recipient = Application.certificate("rsa").getPublicKey();
    return sender.order(item, sender.encryptedKey(XmlSender.OAEP_SHA1, recipient, ""));
  }
}
