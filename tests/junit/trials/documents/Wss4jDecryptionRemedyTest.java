import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.testing.TestHsm;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.crypto.Cipher;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.common.ext.WSSecurityException.ErrorCode;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.apache.wss4j.dom.engine.WSSecurityEngine;
import org.apache.wss4j.dom.handler.RequestData;
import org.apache.wss4j.dom.util.WSSecurityUtil;
import org.apache.xml.security.algorithms.JCEMapper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** {@link ContentKeyProvider}, compared with Merlin and a key in software. */
class Wss4jDecryptionRemedyTest {
  private static final String RSA = "known-rsa";
  private static final String GCM = WSConstants.AES_256_GCM;

  private final X509Certificate certificate = Application.certificate(RSA);
  private final Crypto usual = Wss4jSigningRemedyTest.merlin(Application.inSoftware(RSA));
  private final Crypto remedy = new OneKeyMerlin(Application.keyStore(), RSA);
  private boolean allowsRsa15;

  Wss4jDecryptionRemedyTest() throws Exception {}

  @BeforeAll
  static void start() {
    WSSConfig.init();
  }

  @BeforeEach
  void applyTheRemedy() {
    Security.addProvider(new ContentKeyProvider(Application.HSM));
    remedy.setCryptoProvider(ContentKeyProvider.NAME);
  }

  @AfterEach
  void removeTheProvider() {
    Security.removeProvider(ContentKeyProvider.NAME);
  }

  @AfterAll
  static void removeTheProvidersOfWss4j() {
    WSSConfig.cleanUp();
  }

  @Test
  void decryptsManyMessagesAndLeavesNoKey() throws Exception {
    String large = "x".repeat(20_000);
    Load.assertLeavesNoKey(
        i -> assertEquals(large, decrypt(message(large, XmlSender.OAEP_SHA1, GCM), remedy)));
    Application.assertHsmDid("decrypt", RSA);
  }

  @Test
  void leavesNoKeyWhenItFails() throws Exception {
    Load.assertLeavesNoKey(i -> refusal(damaged(XmlSender.OAEP_SHA1, i % 2), remedy));
  }

  /** WSS4J's own random key for Triple DES would come from the HSM, and have no bytes. */
  @Test
  void hidesAWrongPaddingAlsoIfTheSenderNamesTripleDes() throws Exception {
    Load.assertLeavesNoKey(
        i -> {
          Document message = message("x".repeat(200), XmlSender.OAEP_SHA1, WSConstants.TRIPLE_DES);
          var refused = refusal(XmlSender.damaged(message, 0), remedy);
          assertEquals(ErrorCode.FAILED_CHECK, refused.getErrorCode());
        });
  }

  @Test
  void decryptsWithEachKeyIdentifier() throws Exception {
    for (int identifier :
        List.of(
            WSConstants.BST_DIRECT_REFERENCE,
            WSConstants.ISSUER_SERIAL,
            WSConstants.X509_KEY_IDENTIFIER,
            WSConstants.SKI_KEY_IDENTIFIER,
            WSConstants.THUMBPRINT_IDENTIFIER)) {
      assertBothDecrypt(Wss4jTest.encrypted(certificate, identifier));
    }
  }

  @Test
  void followsTheMethodsOfTheMessage() throws Exception {
    for (XmlSender.Transport transport : XmlSender.OAEP_WITH_ONE_HASH) {
      assertBothDecrypt(message("book", transport, GCM));
    }
    for (String method : XmlSender.CONTENT_METHODS) {
      assertBothDecrypt(message("book", XmlSender.OAEP_SHA1, method));
    }
  }

  @Test
  @AcceptFinding(name = "oaep-two-hashes", reason = "A cluster may have it")
  @AcceptFinding(name = "oaep-label", reason = "A cluster may have it")
  void passesOnTheMaskAndTheLabel() throws Exception {
    assertBothDecrypt(message("book", XmlSender.TWO_HASHES, GCM));
    assertBothDecrypt(message("book", XmlSender.LABEL, GCM));
  }

  /** That code replaces the name for the whole JVM, from its file security-config.xml. */
  @Test
  void decryptsAfterSantuariosStreamingCodeHasStarted() throws Exception {
    var oaep = new JCEMapper.Algorithm("RSA", "RSA/ECB/OAEPWithSHA1AndMGF1Padding", "KeyTransport");
    JCEMapper.register(WSConstants.KEYTRANSPORT_RSAOAEP, oaep);
    try {
      assertBothDecrypt(message("book", XmlSender.OAEP_SHA1, GCM));
    } finally {
      JCEMapper.registerDefaultAlgorithms();
    }
  }

  @Test
  void refusesRsa15UnlessItIsAllowed() throws Exception {
    for (Crypto crypto : List.of(usual, remedy)) {
      var refused = refusal(message("book", XmlSender.RSA_15, GCM), crypto);
      assertEquals(ErrorCode.INVALID_SECURITY, refused.getErrorCode());
    }

    allowsRsa15 = true;
    assertBothDecrypt(message("book", XmlSender.RSA_15, GCM));
  }

  @Test
  void wrongPaddingLooksLikeDamagedContent() throws Exception {
    allowsRsa15 = true;
    String expected = refusal(damaged(XmlSender.OAEP_SHA1, 1), usual).toString();

    for (XmlSender.Transport transport : List.of(XmlSender.OAEP_SHA1, XmlSender.RSA_15)) {
      assertEquals(expected, refusal(damaged(transport, 0), remedy).toString());
      assertEquals(expected, refusal(damaged(transport, 1), remedy).toString());
    }
  }

  @Test
  void failureOfTheHsmLooksLikeDamagedContent() throws Exception {
    String expected = refusal(damaged(XmlSender.OAEP_SHA1, 1), usual).toString();
    Document message = message("book", XmlSender.OAEP_SHA1, GCM);

    TestHsm.current().fault("--fail", "decrypt");
    try {
      assertEquals(expected, refusal(message, remedy).toString());
    } finally {
      TestHsm.current().fault("--clear");
    }
  }

  @Test
  void decryptsForTheOldKeyDuringARotation() throws Exception {
    Document message =
        Wss4jTest.encrypted(Application.certificate("rsa"), WSConstants.ISSUER_SERIAL);

    assertEquals("book", decrypt(message, remedy));
    Application.assertHsmDid("decrypt", "rsa");
  }

  @Test
  void refusesAMessageForAKeyThatIsOnlyInTheHsm() throws Exception {
    X509Certificate other = Application.certificate("rsa");
    Crypto withoutIt = new OneKeyMerlin(Wss4jSigningRemedyTest.withOnlyOurChain(), RSA);
    withoutIt.setCryptoProvider(ContentKeyProvider.NAME);

    for (int identifier : List.of(WSConstants.ISSUER_SERIAL, WSConstants.BST_DIRECT_REFERENCE)) {
      assertEquals(
          refusal(Wss4jTest.encrypted(other, identifier), usual).toString(),
          refusal(Wss4jTest.encrypted(other, identifier), withoutIt).toString());
    }
  }

  @Test
  void leavesOtherUnwrappingToTheHsmEvenIfItIsFirst() throws Exception {
    Security.removeProvider(ContentKeyProvider.NAME);
    Security.insertProviderAt(new ContentKeyProvider(Application.HSM), 1);

    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
    cipher.init(Cipher.UNWRAP_MODE, Application.privateKey(RSA));

    assertEquals(Application.HSM, cipher.getProvider());
    assertBothDecrypt(message("book", XmlSender.OAEP_SHA1, GCM));
  }

  private void assertBothDecrypt(Document message) throws Exception {
    assertEquals("book", decrypt((Document) message.cloneNode(true), usual));
    assertEquals("book", decrypt(message, remedy));
  }

  private WSSecurityException refusal(Document message, Crypto crypto) {
    return assertThrows(WSSecurityException.class, () -> decrypt(message, crypto));
  }

  private String decrypt(Document message, Crypto crypto) throws Exception {
    var request = new RequestData();
    request.setDecCrypto(crypto);
    request.setCallbackHandler(Wss4jTest::givePassword);
    request.setAllowRSA15KeyTransportAlgorithm(allowsRsa15);
    new WSSecurityEngine().processSecurityHeader(message, request);
    return WSSecurityUtil.findBodyElement(message).getTextContent();
  }

  private Document damaged(XmlSender.Transport transport, int index) throws Exception {
    return XmlSender.damaged(message("book", transport, GCM), index);
  }

  private Document message(String item, XmlSender.Transport transport, String method)
      throws Exception {
    var sender = new XmlSender(method);
    String keyInfo =
        """
        <ds:KeyInfo><wsse:SecurityTokenReference><ds:X509Data><ds:X509IssuerSerial>
          <ds:X509IssuerName>%s</ds:X509IssuerName><ds:X509SerialNumber>%d</ds:X509SerialNumber>
        </ds:X509IssuerSerial></ds:X509Data></wsse:SecurityTokenReference></ds:KeyInfo>\
        """
            .formatted(certificate.getIssuerX500Principal(), certificate.getSerialNumber());
    return Xml.parse(
        """
        <soap:Envelope xmlns:soap="http://schemas.xmlsoap.org/soap/envelope/" xmlns:wsse="%s">
          <soap:Header><wsse:Security>%s</wsse:Security></soap:Header>
          <soap:Body>%s</soap:Body>
        </soap:Envelope>\
        """
            .formatted(
                WSConstants.WSSE_NS,
                sender.encryptedKey(transport, certificate.getPublicKey(), keyInfo),
                sender.encryptedData(item, "")));
  }
}
