import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.cert.X509Certificate;
import java.util.Properties;
import javax.crypto.KeyGenerator;
import javax.security.auth.callback.Callback;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.crypto.CryptoFactory;
import org.apache.wss4j.common.ext.WSPasswordCallback;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.apache.wss4j.dom.engine.WSSecurityEngine;
import org.apache.wss4j.dom.message.WSSecEncrypt;
import org.apache.wss4j.dom.message.WSSecHeader;
import org.apache.wss4j.dom.message.WSSecSignature;
import org.apache.wss4j.dom.util.WSSecurityUtil;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** WSS4J with Merlin, set up as in "Crypto properties" of its page "WSS4J configuration". */
class Wss4jTest {
  private static final int MESSAGES = 100;
  private static final String PASSWORD = new String(Application.PASSWORD);

  @BeforeAll
  static void start() {
    WSSConfig.init();
  }

  @AfterAll
  static void removeTheProvidersOfWss4j() {
    WSSConfig.cleanUp();
  }

  @Test
  void signsWithRsa() throws Exception {
    Document signed = sign(newSignature(), merlin(), "rsa", WSConstants.RSA_SHA256);
    Xml.assertSignedByHsm(signed, "rsa");
  }

  @Test
  void signsManyMessages() throws Exception {
    signManyMessages(merlin());
  }

  @Test
  void signsWithEc() throws Exception {
    Document signed = sign(newSignature(), merlin(), "ec", WSConstants.ECDSA_SHA256);
    Xml.assertSignedByHsm(signed, "ec");
  }

  @Test
  void decrypts() throws Exception {
    Document message = encrypted(Application.certificate("rsa"), WSConstants.ISSUER_SERIAL);
    assertEquals("book", decrypt(message, merlin()));
    Application.assertHsmDid("unwrap", "rsa");
  }

  private static Crypto merlin() throws Exception {
    String prefix = "org.apache.wss4j.crypto.merlin.keystore.";
    var properties = new Properties();
    properties.put(prefix + "provider", Application.HSM.getName());
    properties.put(prefix + "type", "CloudHSM");
    properties.put(prefix + "file", System.getProperty("hsmbridge.keystore"));
    properties.put(prefix + "password", PASSWORD);
    return CryptoFactory.getInstance(properties);
  }

  private static void signManyMessages(Crypto crypto) throws Exception {
    Document signed = null;
    for (int i = 0; i < MESSAGES; i++) {
      signed = sign(newSignature(), crypto, "rsa", WSConstants.RSA_SHA256);
    }
    Xml.assertSignedByHsm(signed, "rsa");
  }

  static WSSecSignature newSignature() throws Exception {
    return new WSSecSignature(headerOf(message()));
  }

  static Document sign(WSSecSignature signature, Crypto crypto, String label, String method)
      throws Exception {
    signature.setUserInfo(label, PASSWORD);
    signature.setSignatureAlgorithm(method);
    signature.setDigestAlgo(WSConstants.SHA256);
    Document signed = signature.build(crypto);

    // The JDK's verifier finds the body only by a declared ID.
    WSSecurityUtil.findBodyElement(signed).setIdAttributeNS(WSConstants.WSU_NS, "Id", true);
    return signed;
  }

  private static String decrypt(Document message, Crypto crypto) throws Exception {
    var engine = new WSSecurityEngine();
    engine.processSecurityHeader(message, null, Wss4jTest::givePassword, null, crypto);
    return WSSecurityUtil.findBodyElement(message).getTextContent();
  }

  static void givePassword(Callback[] callbacks) {
    ((WSPasswordCallback) callbacks[0]).setPassword(PASSWORD);
  }

  /** Returns what a sender makes, who has only the certificate. */
  static Document encrypted(X509Certificate certificate, int reference) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "SunJCE");
    generator.init(256);

    var encryption = new WSSecEncrypt(headerOf(message()));
    encryption.setUseThisCert(certificate);
    encryption.setKeyIdentifierType(reference);
    encryption.setSymmetricEncAlgorithm(WSConstants.AES_256_GCM);
    return encryption.build(null, generator.generateKey());
  }

  static Document message() throws Exception {
    return Xml.parse(
        """
        <soap:Envelope xmlns:soap="http://schemas.xmlsoap.org/soap/envelope/">
          <soap:Body><item>book</item></soap:Body>
        </soap:Envelope>
        """);
  }

  static WSSecHeader headerOf(Document message) throws Exception {
    var header = new WSSecHeader(message);
    header.insertSecurityHeader();
    return header;
  }
}
