import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.testing.TestHsm;
import java.security.PrivateKey;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.common.ext.WSSecurityException.ErrorCode;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.WSDocInfo;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.apache.wss4j.dom.engine.WSSecurityEngine;
import org.apache.wss4j.dom.handler.RequestData;
import org.apache.wss4j.dom.processor.EncryptedKeyProcessor;
import org.apache.wss4j.dom.util.WSSecurityUtil;
import org.apache.xml.security.algorithms.JCEMapper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.w3c.dom.Element;

/** {@link ContentKeyProvider}, compared with Merlin and a key in software. */
class Wss4jDecryptionRemedyTest {
  private static final String RSA = "known-rsa";
  private static final String GCM = WSConstants.AES_256_GCM;

  private final X509Certificate certificate = Application.certificate(RSA);
  private final Crypto usual = OneKeyMerlinRemedyTest.merlin(Application.inSoftware(RSA));
  private final Crypto remedy = new OneKeyMerlin(Application.keyStore(), RSA);
  private final WSSConfig config = WSSConfig.getNewInstance();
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

  /** Before 4.0.2, WSS4J's own random key for Triple DES came from the HSM, and had no bytes. */
  @Test
  void hidesAWrongPaddingAlsoIfTheSenderNamesTripleDes() throws Exception {
    Load.assertLeavesNoKey(
        i -> {
          Document message = message("x".repeat(200), XmlSender.OAEP_SHA1, WSConstants.TRIPLE_DES);
          var refused = refusal(XmlSender.damaged(message, 0), remedy);
          assertEquals(ErrorCode.FAILED_CHECK, refused.getErrorCode());
        });
  }

  /** WSS4J's random key would be in the HSM, and fail in another way than damaged content. */
  @Test
  void refusesEachMessageIfTheHsmIsTheFirstProvider() throws Exception {
    List<Document> messages =
        List.of(damaged(XmlSender.OAEP_SHA1, 0), damaged(XmlSender.OAEP_SHA1, 1));

    Security.removeProvider("CloudHSM");
    Security.insertProviderAt(Application.HSM, 1);
    try {
      List<String> failure = failure(messages.get(0), remedy);

      assertEquals(failure, failure(messages.get(1), remedy));
      assertTrue(failure.toString().contains("Register it last"), failure::toString);
    } finally {
      Security.removeProvider("CloudHSM");
      Security.addProvider(Application.HSM);
    }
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
    List<String> expected = failure(damaged(XmlSender.OAEP_SHA1, 1), usual);

    try (var log = new Log(ContentKeyProvider.class)) {
      for (XmlSender.Transport transport : List.of(XmlSender.OAEP_SHA1, XmlSender.RSA_15)) {
        assertEquals(expected, failure(damaged(transport, 0), remedy));
        assertEquals(expected, failure(damaged(transport, 1), remedy));

        byte[] empty = XmlSender.wrap(transport, certificate.getPublicKey(), new byte[0]);
        for (byte[] value : List.of(empty, new byte[1], new byte[512])) {
          String key = XmlSender.encryptedKey(transport, value, keyInfo());
          assertEquals(expected, failure(message(key, new XmlSender(GCM), "book"), remedy));
        }
      }
      assertEquals(List.of(), log.lines());
    }
  }

  /** WSS4J logs a warning about a key of another length. */
  @Test
  void keyAfterAWrongPaddingHasTheLengthThatTheContentNeeds() throws Exception {
    List<Integer> lengths = new ArrayList<>();
    config.setProcessor(
        WSConstants.ENCRYPTED_KEY,
        new EncryptedKeyProcessor() {
          @Override
          protected byte[] getAsymmetricDecryptedBytes(
              RequestData data,
              WSDocInfo info,
              String transport,
              byte[] wrapped,
              Element references,
              Element element,
              PrivateKey key)
              throws WSSecurityException {
            byte[] bytes =
                super.getAsymmetricDecryptedBytes(
                    data, info, transport, wrapped, references, element, key);
            lengths.add(bytes.length);
            return bytes;
          }
        });

    for (String method : List.of(WSConstants.AES_128_GCM, WSConstants.TRIPLE_DES, GCM)) {
      refusal(XmlSender.damaged(message("x".repeat(200), XmlSender.OAEP_SHA1, method), 0), remedy);
    }

    assertEquals(List.of(16, 24, 32), lengths);
  }

  @Test
  void failureOfTheHsmIsLoggedAndLooksLikeDamagedContent() throws Throwable {
    List<String> expected = failure(damaged(XmlSender.OAEP_SHA1, 1), usual);
    Document message = message("book", XmlSender.OAEP_SHA1, GCM);
    remedy.getPrivateKey(RSA, null);
    var faults =
        Map.of(
            List.of("--fail", "decrypt"), "WARNING ProviderException",
            List.of("--unreachable"), "WARNING ProviderException",
            List.of("--busy"), "WARNING InternalException");

    for (var fault : faults.entrySet()) {
      removeTheProvider();
      applyTheRemedy();
      try (var log = new Log(ContentKeyProvider.class)) {
        Failures.during(
            fault.getKey(),
            () -> {
              assertEquals(expected, failure(message, remedy));
              assertEquals(expected, failure(message, remedy));
            });

        assertEquals(List.of(fault.getValue()), log.lines());
      }
    }
    assertEquals("book", decrypt(message, remedy));
  }

  @Test
  void decryptsAKeyThatHasLostALeadingZero() throws Exception {
    var sender = new XmlSender(GCM);
    String key = sender.shortEncryptedKey(certificate.getPublicKey(), keyInfo());

    assertBothDecrypt(message(key, sender, "book"));
  }

  @Test
  void decryptsForTheOldKeyDuringARotation() throws Exception {
    Crypto rotating = new OneKeyMerlin(Application.keyStore(), RSA, "rsa");
    rotating.setCryptoProvider(ContentKeyProvider.NAME);
    Document message =
        Wss4jTest.encrypted(Application.certificate("rsa"), WSConstants.ISSUER_SERIAL);

    assertEquals("book", decrypt(message, rotating));
    Application.assertHsmDid("decrypt", "rsa");
  }

  @Test
  void refusesAMessageForAKeyThatIsNotNamed() throws Exception {
    X509Certificate other = Application.certificate("rsa");

    for (int identifier : List.of(WSConstants.ISSUER_SERIAL, WSConstants.BST_DIRECT_REFERENCE)) {
      String refused = failure(Wss4jTest.encrypted(other, identifier), remedy).toString();
      assertTrue(refused.contains("only the keys that you name"), refused);
    }
    assertEquals(Map.of(), TestHsm.current().operations("rsa"));
  }

  @Test
  void refusesAMessageForAKeyThatIsOnlyInTheHsm() throws Exception {
    X509Certificate other = Application.certificate("rsa");
    Crypto withoutIt = new OneKeyMerlin(OneKeyMerlinRemedyTest.withOnlyOurChain(), RSA);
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

  private List<String> failure(Document message, Crypto crypto) {
    return Failures.of(WSSecurityException.class, () -> decrypt(message, crypto));
  }

  private String decrypt(Document message, Crypto crypto) throws Exception {
    var request = new RequestData();
    request.setDecCrypto(crypto);
    request.setCallbackHandler(Wss4jTest::givePassword);
    request.setAllowRSA15KeyTransportAlgorithm(allowsRsa15);
    var engine = new WSSecurityEngine();
    engine.setWssConfig(config);
    engine.processSecurityHeader(message, request);
    return WSSecurityUtil.findBodyElement(message).getTextContent();
  }

  private Document damaged(XmlSender.Transport transport, int index) throws Exception {
    return XmlSender.damaged(message("book", transport, GCM), index);
  }

  private Document message(String item, XmlSender.Transport transport, String method)
      throws Exception {
    var sender = new XmlSender(method);
    return message(
        sender.encryptedKey(transport, certificate.getPublicKey(), keyInfo()), sender, item);
  }

  private String keyInfo() {
    return """
        <ds:KeyInfo><wsse:SecurityTokenReference><ds:X509Data><ds:X509IssuerSerial>
          <ds:X509IssuerName>%s</ds:X509IssuerName><ds:X509SerialNumber>%d</ds:X509SerialNumber>
        </ds:X509IssuerSerial></ds:X509Data></wsse:SecurityTokenReference></ds:KeyInfo>\
        """
        .formatted(certificate.getIssuerX500Principal(), certificate.getSerialNumber());
  }

  private static Document message(String encryptedKey, XmlSender sender, String item)
      throws Exception {
    return Xml.parse(
        """
        <soap:Envelope xmlns:soap="http://schemas.xmlsoap.org/soap/envelope/" xmlns:wsse="%s">
          <soap:Header><wsse:Security>%s</wsse:Security></soap:Header>
          <soap:Body>%s</soap:Body>
        </soap:Envelope>\
        """
            .formatted(WSConstants.WSSE_NS, encryptedKey, sender.encryptedData(item, "")));
  }
}
