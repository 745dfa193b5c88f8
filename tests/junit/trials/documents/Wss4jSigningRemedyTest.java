import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.wss4j.common.SignatureActionToken;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.action.SignatureAction;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.apache.wss4j.dom.engine.WSSecurityEngine;
import org.apache.wss4j.dom.handler.HandlerAction;
import org.apache.wss4j.dom.handler.RequestData;
import org.apache.wss4j.dom.handler.WSHandler;
import org.apache.wss4j.dom.message.WSSecSignature;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** The signatures of {@link OneKeyMerlin} and {@link HsmWsSignature}, compared with Merlin's. */
class Wss4jSigningRemedyTest {
  private static final String RSA = "known-rsa";
  private static final List<Integer> KEY_IDENTIFIERS =
      List.of(
          WSConstants.BST_DIRECT_REFERENCE,
          WSConstants.ISSUER_SERIAL,
          WSConstants.X509_KEY_IDENTIFIER,
          WSConstants.SKI_KEY_IDENTIFIER,
          WSConstants.THUMBPRINT_IDENTIFIER,
          WSConstants.KEY_VALUE);

  @BeforeAll
  static void start() {
    WSSConfig.init();
  }

  @AfterAll
  static void removeTheProviders() {
    WSSConfig.cleanUp();
  }

  @Test
  void signsManyMessagesWithoutSearching() throws Exception {
    Crypto crypto = new OneKeyMerlin(Application.keyStore(), RSA);
    Load.assertLeavesNoKey(
        i -> Wss4jTest.sign(Wss4jTest.newSignature(), crypto, RSA, WSConstants.RSA_SHA256));
    Application.assertHsmDid("sign", RSA);
  }

  @Test
  void sendsTheSameChainAndKeyIdentifiers() throws Exception {
    Crypto usual = OneKeyMerlinRemedyTest.merlin(Application.inSoftware(RSA));
    Crypto remedy = new OneKeyMerlin(Application.keyStore(), RSA);

    for (int identifier : KEY_IDENTIFIERS) {
      for (boolean sendsChain : List.of(false, true)) {
        Document remedied = sign(remedy, identifier, sendsChain);

        assertEquals(comparable(sign(usual, identifier, sendsChain)), comparable(remedied));
        Xml.assertSignedByHsm(remedied, RSA);
      }
    }
    assertEquals(3, OneKeyMerlinRemedyTest.certificatesOf(remedy, RSA).length);
  }

  @Test
  void signsTheSameWithEc() throws Exception {
    var hsm = new Spy(Application.HSM);
    var methods =
        Map.of("known-ec", WSConstants.ECDSA_SHA256, "known-ec521", WSConstants.ECDSA_SHA512);
    for (String label : methods.keySet()) {
      Crypto software = OneKeyMerlinRemedyTest.merlin(Application.inSoftware(label));
      Crypto crypto = new OneKeyMerlin(Application.keyStore(), label);
      var signature = new HsmWsSignature(Wss4jTest.headerOf(Wss4jTest.message()), hsm);

      Document usual =
          Wss4jTest.sign(Wss4jTest.newSignature(), software, label, methods.get(label));
      Document remedied = Wss4jTest.sign(signature, crypto, label, methods.get(label));

      assertEquals(comparable(usual), comparable(remedied));
      Xml.assertSignedByHsm(remedied, label);
    }
    assertEquals(Set.of("Signature"), hsm.types);
  }

  @Test
  void signsWithEcOnManyThreads() throws Exception {
    Crypto crypto = new OneKeyMerlin(Application.keyStore(), "ec");
    Load.assertLeavesNoKey(
        i -> {
          var header = Wss4jTest.headerOf(Wss4jTest.message());
          var signature = new HsmWsSignature(header, Application.HSM);
          Wss4jTest.sign(signature, crypto, "ec", WSConstants.ECDSA_SHA256);
        });
    Application.assertHsmDid("sign", "ec");
  }

  @Test
  void actionSignsInTheHsmAndLeavesVerifyingToTheJvm() throws Throwable {
    var token = new SignatureActionToken();
    token.setUser("known-ec");
    token.setCrypto(new OneKeyMerlin(Application.keyStore(), "known-ec"));
    token.setSignatureAlgorithm(WSConstants.ECDSA_SHA256);
    token.setDigestAlgorithm(WSConstants.SHA256);
    var request = new RequestData();
    request.setWssConfig(WSSConfig.getNewInstance());
    request.setMsgContext(Map.of());
    request.setCallbackHandler(Wss4jTest::givePassword);
    request.setSigVerCrypto(token.getCrypto());
    var action = HsmWsSignature.signingWith(Application.HSM, new SignatureAction());
    request.getWssConfig().setAction(WSConstants.SIGN, action);
    Document message = Wss4jTest.message();

    new Handler().send(message, request, new HandlerAction(WSConstants.SIGN, token));

    Application.assertHsmDid("sign", "known-ec");
    assertNull(request.getSignatureProvider());
    var results = new WSSecurityEngine().processSecurityHeader(message, request);
    assertEquals(Set.of(WSConstants.SIGN), results.getActionResults().keySet());
  }

  /** That is why the remedy has an action. */
  @Test
  void providerOfRequestDataAlsoVerifies() throws Exception {
    Merlin crypto = OneKeyMerlinRemedyTest.merlin(Application.inSoftware(RSA));
    var software = new Spy(Security.getProvider("SunRsaSign"));
    var request = new RequestData();
    request.setSigVerCrypto(crypto);
    request.setSignatureProvider(software);

    Document message = sign(crypto, WSConstants.ISSUER_SERIAL, false);
    new WSSecurityEngine().processSecurityHeader(message, request);

    assertEquals(Set.of("Signature"), software.types);
  }

  /** A framework's handler without options. */
  private static final class Handler extends WSHandler {
    void send(Document message, RequestData request, HandlerAction action) throws Exception {
      doSenderAction(message, request, List.of(action), true);
    }

    @Override
    public Object getOption(String key) {
      return null;
    }

    @Override
    public Object getProperty(Object context, String key) {
      return null;
    }

    @Override
    public void setProperty(Object context, String key, Object value) {}

    @Override
    public String getPassword(Object context) {
      return null;
    }

    @Override
    public void setPassword(Object context, String password) {}
  }

  private static Document sign(Crypto crypto, int identifier, boolean sendsChain) throws Exception {
    WSSecSignature signature = Wss4jTest.newSignature();
    signature.setKeyIdentifierType(identifier);
    signature.setUseSingleCertificate(!sendsChain);
    return Wss4jTest.sign(signature, crypto, RSA, WSConstants.RSA_SHA256);
  }

  /** Leaves out WSS4J's random IDs, and the digest that covers one. */
  private static String comparable(Document message) throws Exception {
    return Xml.withoutSignatureValue(message)
        .replaceAll("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "")
        .replaceAll("DigestValue>[^<]+", "DigestValue>");
  }
}
