import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Security;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.crypto.CryptoFactory;
import org.apache.wss4j.common.crypto.CryptoType;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.apache.wss4j.dom.engine.WSSecurityEngine;
import org.apache.wss4j.dom.handler.RequestData;
import org.apache.wss4j.dom.message.WSSecSignature;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;

/** {@link OneKeyMerlin} and {@link HsmWsSignature}, compared with Merlin and a key in software. */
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

  private static Partners partners;

  @BeforeAll
  static void start() throws Exception {
    WSSConfig.init();
    Security.addProvider(new ContentKeyProvider(Application.HSM));
    partners = new Partners();
  }

  @AfterAll
  static void removeTheProviders() {
    Security.removeProvider(ContentKeyProvider.NAME);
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
    Crypto usual = merlin(Application.inSoftware(RSA));
    Crypto remedy = new OneKeyMerlin(Application.keyStore(), RSA);

    for (int identifier : KEY_IDENTIFIERS) {
      for (boolean sendsChain : List.of(false, true)) {
        Document remedied = sign(remedy, identifier, sendsChain);

        assertEquals(comparable(sign(usual, identifier, sendsChain)), comparable(remedied));
        Xml.assertSignedByHsm(remedied, RSA);
      }
    }
    assertEquals(3, certificatesOf(remedy, RSA).length);
  }

  @Test
  void signsTheSameWithEc() throws Exception {
    var hsm = new Spy(Application.HSM);
    var methods =
        Map.of("known-ec", WSConstants.ECDSA_SHA256, "known-ec521", WSConstants.ECDSA_SHA512);
    for (String label : methods.keySet()) {
      Crypto software = merlin(Application.inSoftware(label));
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

  /** So a team must not set that provider for incoming messages. */
  @Test
  void providerOfRequestDataAlsoVerifies() throws Exception {
    Merlin crypto = merlin(Application.inSoftware(RSA));
    var software = new Spy(Security.getProvider("SunRsaSign"));
    var request = new RequestData();
    request.setSigVerCrypto(crypto);
    request.setSignatureProvider(software);

    Document message = sign(crypto, WSConstants.ISSUER_SERIAL, false);
    new WSSecurityEngine().processSecurityHeader(message, request);

    assertEquals(Set.of("Signature"), software.types);
  }

  @Test
  void findsThePartnersCertificate() throws Exception {
    Crypto crypto = new OneKeyMerlin(withDirectPartner(Application.keyStore()), RSA);

    assertArrayEquals(new X509Certificate[] {partners.direct}, certificatesOf(crypto, "partner"));
    assertEquals("partner", crypto.getX509Identifier(partners.direct));
    assertEquals(0, certificatesOf(crypto, "unknown").length);
  }

  @Test
  void hasNoPrivateKeyForOtherAliases() throws Exception {
    Crypto crypto = new OneKeyMerlin(withDirectPartner(Application.keyStore()), RSA);

    Load.assertLeavesNoKey(
        i -> {
          String alias = i % 2 == 0 ? "partner" : "unknown";
          assertThrows(WSSecurityException.class, () -> crypto.getPrivateKey(alias, null));
        });
    assertThrows(WSSecurityException.class, () -> crypto.getPrivateKey("data", null));
    assertThrows(KeyStoreException.class, () -> new OneKeyMerlin(Application.keyStore(), "typo"));
  }

  @Test
  void leavesThePasswordToTheKeystore() throws Exception {
    Crypto inHsm = new OneKeyMerlin(Application.keyStore(), RSA);
    Crypto inSoftware = new OneKeyMerlin(Application.inSoftware(RSA), RSA);

    assertEquals("RSA", inHsm.getPrivateKey(RSA, "wrong").getAlgorithm());
    assertThrows(WSSecurityException.class, () -> inSoftware.getPrivateKey(RSA, "wrong"));
    assertEquals("RSA", inSoftware.getPrivateKey(RSA, "changeit").getAlgorithm());
  }

  @Test
  void trustsTheSamePartners() throws Exception {
    Merlin usual = merlin(withDirectPartner(Application.inSoftware(RSA)));
    Merlin remedy = new OneKeyMerlin(withDirectPartner(Application.keyStore()), RSA);
    Merlin decrypting = new OneKeyMerlin(withDirectPartner(Application.keyStore()), RSA);
    decrypting.setCryptoProvider(ContentKeyProvider.NAME);
    var crls = new CollectionCertStoreParameters(List.of(partners.crl()));

    for (Merlin crypto : List.of(usual, remedy, decrypting)) {
      assertEquals(List.of("CN=Direct"), trustedBy(crypto, false));

      crypto.setTrustStore(partners.trustStore());
      assertEquals(List.of("CN=Issued", "CN=Revoked", "CN=Direct"), trustedBy(crypto, false));

      crypto.setCRLCertStore(CertStore.getInstance("Collection", crls));
      assertEquals(List.of("CN=Issued"), trustedBy(crypto, true));
    }
  }

  @Test
  void trustsEachCertificateOfTheFileDespiteATrustStore() throws Exception {
    X509Certificate neighbour = Application.certificate("ec");
    Merlin usual = merlin(Application.inSoftware("known-ec"));
    Merlin shared = new OneKeyMerlin(Application.keyStore(), RSA);
    Merlin own = new OneKeyMerlin(withOnlyOurChain(), RSA);
    for (Merlin crypto : List.of(usual, shared, own)) {
      crypto.setTrustStore(partners.trustStore());
    }

    assertTrue(trusts(usual, Application.certificate("known-ec"), false));
    assertTrue(trusts(shared, neighbour, false));
    assertFalse(trusts(own, neighbour, false));
  }

  @Test
  void readsMerlinsProperties(@TempDir Path folder) throws Exception {
    Path trustStore = folder.resolve("trust.p12");
    try (OutputStream file = Files.newOutputStream(trustStore)) {
      partners.trustStore().store(file, Application.PASSWORD);
    }
    Path crl = Files.write(folder.resolve("partners.crl"), partners.crl().getEncoded());
    var properties = new Properties();
    properties.put("org.apache.wss4j.crypto.provider", "OneKeyMerlin");
    Map.of(
            "keystore.type",
            "CloudHSM",
            "keystore.file",
            System.getProperty("hsmbridge.keystore"),
            "keystore.password",
            "changeit",
            "truststore.file",
            trustStore.toString(),
            "truststore.password",
            "changeit",
            "x509crl.file",
            crl.toString(),
            "cert.provider",
            ContentKeyProvider.NAME)
        .forEach((name, value) -> properties.put(Merlin.PREFIX + name, value));

    Crypto crypto = CryptoFactory.getInstance(properties);

    assertInstanceOf(OneKeyMerlin.class, crypto);
    assertEquals(ContentKeyProvider.NAME, crypto.getCryptoProvider());
    assertEquals(List.of("CN=Issued"), trustedBy(crypto, true));
    Load.assertLeavesNoKey(i -> crypto.getPrivateKey(RSA, null));
  }

  static Merlin merlin(KeyStore keyStore) {
    var merlin = new Merlin();
    merlin.setKeyStore(keyStore);
    return merlin;
  }

  /** Returns a keystore that lists all keys of the HSM, but has the certificates of only one. */
  static KeyStore withOnlyOurChain() throws Exception {
    KeyStore keyStore = KeyStore.getInstance("CloudHSM", Application.HSM);
    keyStore.load(null, null);
    keyStore.setKeyEntry(
        RSA, Application.privateKey(RSA), null, Application.keyStore().getCertificateChain(RSA));
    return keyStore;
  }

  private static KeyStore withDirectPartner(KeyStore keyStore) throws Exception {
    keyStore.setCertificateEntry("partner", partners.direct);
    return keyStore;
  }

  private static List<String> trustedBy(Crypto crypto, boolean checksRevocation) {
    return Stream.of(
            partners.issued, partners.revoked, partners.expired, partners.direct, partners.stranger)
        .filter(certificate -> trusts(crypto, certificate, checksRevocation))
        .map(certificate -> certificate.getSubjectX500Principal().getName())
        .toList();
  }

  private static boolean trusts(Crypto crypto, X509Certificate partner, boolean checksRevocation) {
    try {
      crypto.verifyTrust(new X509Certificate[] {partner}, checksRevocation, null, null);
      return true;
    } catch (WSSecurityException refused) {
      return false;
    }
  }

  private static X509Certificate[] certificatesOf(Crypto crypto, String alias) throws Exception {
    var wanted = new CryptoType(CryptoType.TYPE.ALIAS);
    wanted.setAlias(alias);
    return crypto.getX509Certificates(wanted);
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
