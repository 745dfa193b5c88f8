import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.util.List;
import javax.crypto.KeyGenerator;
import javax.xml.crypto.dom.DOMStructure;
import javax.xml.crypto.dsig.CanonicalizationMethod;
import javax.xml.crypto.dsig.DigestMethod;
import javax.xml.crypto.dsig.Reference;
import javax.xml.crypto.dsig.SignatureMethod;
import javax.xml.crypto.dsig.SignedInfo;
import javax.xml.crypto.dsig.Transform;
import javax.xml.crypto.dsig.XMLSignature;
import javax.xml.crypto.dsig.XMLSignatureFactory;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import javax.xml.crypto.dsig.dom.DOMValidateContext;
import javax.xml.crypto.dsig.keyinfo.KeyInfo;
import javax.xml.crypto.dsig.keyinfo.KeyInfoFactory;
import javax.xml.crypto.dsig.keyinfo.KeyValue;
import javax.xml.crypto.dsig.spec.C14NMethodParameterSpec;
import javax.xml.crypto.dsig.spec.TransformParameterSpec;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Document;
import org.w3c.dom.Node;

/** Signs and validates XML while CloudHSM is the first provider; prints whether each key is in the HSM. */
final class XmlKeys {

  private static final XMLSignatureFactory XML = XMLSignatureFactory.getInstance("DOM");

  private XmlKeys() {}

  static void signAndValidate() throws Exception {
    KeyInfoFactory infos = XML.getKeyInfoFactory();
    for (String algorithm : List.of("RSA", "EC")) {
      KeyPair pair = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
      String method = algorithm.equals("RSA") ? SignatureMethod.RSA_SHA256 : SignatureMethod.ECDSA_SHA256;
      Node signed = sign(method, pair.getPrivate(), infos.newKeyInfo(List.of(infos.newKeyValue(pair.getPublic()))));
      KeyInfo info = XML.unmarshalXMLSignature(new DOMStructure(signed)).getKeyInfo();
      PublicKey read = ((KeyValue) info.getContent().get(0)).getPublicKey();
      System.out.println(algorithm + ": " + place(pair.getPrivate()) + " " + place(read) + " " + valid(signed, read));
    }
    Key secret = KeyGenerator.getInstance("HmacSHA256").generateKey();
    System.out.println("HMAC: " + place(secret) + " " + valid(sign(SignatureMethod.HMAC_SHA256, secret, null), secret));
  }

  private static Node sign(String method, Key key, KeyInfo info) throws Exception {
    Document document = DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder().newDocument();
    Node root = document.appendChild(document.createElementNS(null, "order"));
    Transform enveloped = XML.newTransform(Transform.ENVELOPED, (TransformParameterSpec) null);
    Reference all =
        XML.newReference("", XML.newDigestMethod(DigestMethod.SHA256, null), List.of(enveloped), null, null);
    SignedInfo signed =
        XML.newSignedInfo(
            XML.newCanonicalizationMethod(CanonicalizationMethod.EXCLUSIVE, (C14NMethodParameterSpec) null),
            XML.newSignatureMethod(method, null),
            List.of(all));
    XML.newXMLSignature(signed, info).sign(new DOMSignContext(key, root));
    return root.getFirstChild();
  }

  private static boolean valid(Node signed, Key key) throws Exception {
    DOMValidateContext context = new DOMValidateContext(key, signed);
    XMLSignature signature = XML.unmarshalXMLSignature(context);
    return signature.validate(context);
  }

  private static String place(Key key) {
    return key instanceof io.hsmbridge.key.HsmKey ? "HSM" : "JDK";
  }
}
