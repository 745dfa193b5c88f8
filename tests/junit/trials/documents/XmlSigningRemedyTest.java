import static org.junit.jupiter.api.Assertions.assertEquals;

import io.hsmbridge.testing.TestHsm;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.xml.crypto.dsig.CanonicalizationMethod;
import javax.xml.crypto.dsig.SignatureMethod;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import javax.xml.crypto.dsig.keyinfo.KeyInfoFactory;
import org.apache.xml.security.Init;
import org.apache.xml.security.signature.XMLSignature;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** {@link HsmSignContext} and {@link HsmXmlSignature}, compared with a key in software. */
class XmlSigningRemedyTest {
  /** The label of the key for each method. */
  private static final Map<String, String> METHODS =
      Map.of(
          SignatureMethod.RSA_SHA256, "known-rsa",
          SignatureMethod.SHA256_RSA_MGF1, "known-rsa",
          SignatureMethod.SHA512_RSA_MGF1, "known-rsa",
          SignatureMethod.ECDSA_SHA256, "known-ec",
          SignatureMethod.ECDSA_SHA512, "known-ec521");

  /** Signs with the remedy or, without a provider, in the usual way with the key in software. */
  private interface Signer {
    Document sign(Twin key, String method, Provider provider) throws Exception;
  }

  @BeforeAll
  static void start() {
    Init.init();
  }

  @Test
  void jdkSignsTheSame() throws Exception {
    assertSignsTheSame(XmlSigningRemedyTest::signWithJdk);
  }

  @Test
  void santuarioSignsTheSame() throws Exception {
    assertSignsTheSame(XmlSigningRemedyTest::signWithSantuario);
  }

  @Test
  void santuarioKeepsAnotherCanonicalization() throws Exception {
    String exclusive = CanonicalizationMethod.EXCLUSIVE;
    assertSignsTheSame(
        (key, method, provider) -> {
          Document order = Xml.order("book");
          return provider == null
              ? SantuarioTest.sign(
                  new XMLSignature(order, "", method, exclusive),
                  key.inSoftware(),
                  key.certificate())
              : SantuarioTest.sign(
                  HsmXmlSignature.create(order, "", method, exclusive, provider),
                  key.inHsm(),
                  key.certificate());
        });
  }

  @Test
  void signsOnManyThreads() throws Exception {
    Twin key = Twin.of("known-ec");
    Load.assertLeavesNoKey(
        i -> {
          signWithJdk(key, SignatureMethod.ECDSA_SHA256, Application.HSM);
          signWithSantuario(key, SignatureMethod.ECDSA_SHA256, Application.HSM);
        });
    assertEquals(Map.of("sign", 200L), TestHsm.current().operations("known-ec"));
  }

  @Test
  void signsTheSameWithAnotherProvider() throws Exception {
    Twin key = Twin.of("known-rsa");
    Twin swapped = new Twin(key.inSoftware(), key.inSoftware(), key.certificate());
    Provider software = Security.getProvider("SunRsaSign");
    String method = SignatureMethod.SHA256_RSA_MGF1;

    assertEquals(
        Xml.withoutSignatureValue(signWithJdk(key, method, null)),
        Xml.withoutSignatureValue(signWithJdk(swapped, method, software)));
  }

  private static void assertSignsTheSame(Signer signer) throws Exception {
    var hsm = new Spy(Application.HSM);
    for (var method : METHODS.entrySet()) {
      Twin key = Twin.of(method.getValue());
      Document usual = signer.sign(key, method.getKey(), null);
      Document remedied = signer.sign(key, method.getKey(), hsm);

      assertEquals(Xml.withoutSignatureValue(usual), Xml.withoutSignatureValue(remedied));
      Xml.assertSignedByHsm(remedied, method.getValue());
    }
    assertEquals(Set.of("Signature"), hsm.types);
  }

  private static Document signWithJdk(Twin key, String method, Provider provider) throws Exception {
    Document order = Xml.order("book");
    DOMSignContext context =
        provider == null
            ? new DOMSignContext(key.inSoftware(), order.getDocumentElement())
            : new HsmSignContext(key.inHsm(), order.getDocumentElement(), provider);
    KeyInfoFactory factory = KeyInfoFactory.getInstance("DOM");
    var keyInfo = factory.newKeyInfo(List.of(factory.newX509Data(List.of(key.certificate()))));

    JdkXmlTest.envelopedSignature(method, keyInfo).sign(context);
    return order;
  }

  private static Document signWithSantuario(Twin key, String method, Provider provider)
      throws Exception {
    Document order = Xml.order("book");
    if (provider == null) {
      var usual = new XMLSignature(order, "", method);
      return SantuarioTest.sign(usual, key.inSoftware(), key.certificate());
    }
    var remedied = HsmXmlSignature.create(order, "", method, provider);
    return SantuarioTest.sign(remedied, key.inHsm(), key.certificate());
  }
}
