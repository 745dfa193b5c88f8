import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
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
import java.util.stream.Stream;
import javax.security.auth.callback.CallbackHandler;
import org.apache.wss4j.common.crypto.Crypto;
import org.apache.wss4j.common.crypto.CryptoFactory;
import org.apache.wss4j.common.crypto.CryptoType;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.common.ext.WSPasswordCallback;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.dom.WSConstants;
import org.apache.wss4j.dom.engine.WSSConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The keys that {@link OneKeyMerlin} hands out and whom it trusts, compared with Merlin. */
class OneKeyMerlinRemedyTest {
  private static final String RSA = "known-rsa";
  private static final ClassLoader LOADER = Twin.class.getClassLoader();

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
  void handsOutNoKeyThatIsNotNamed() throws Exception {
    KeyStore inSoftware = Application.inSoftware(RSA);
    KeyStore payroll = Application.inSoftware("known-ec");
    char[] secret = "payroll's password".toCharArray();
    inSoftware.setKeyEntry(
        "known-ec",
        payroll.getKey("known-ec", Application.PASSWORD),
        secret,
        payroll.getCertificateChain("known-ec"));

    assertHasOnlyOurKey(merlin(inSoftware), false);
    assertHasOnlyOurKey(new OneKeyMerlin(Application.keyStore(), RSA), true);
    assertHasOnlyOurKey(new OneKeyMerlin(properties("keystore.alias", RSA), LOADER, null), true);
  }

  @Test
  void handsOutNoOtherKeyAfterLaterCalls() throws Exception {
    var crypto = new OneKeyMerlin(Application.keyStore(), RSA);

    crypto.setDefaultX509Identifier("known-ec");
    crypto.setKeyStore(Application.keyStore());
    assertHasOnlyOurKey(crypto, true);

    crypto.loadProperties(properties(), LOADER, null);
    assertHasOnlyOurKey(crypto, true);

    // Merlin has loaded the keystore when it misses the trust store.
    assertThrows(
        WSSecurityException.class,
        () -> crypto.loadProperties(properties("truststore.file", "missing.p12"), LOADER, null));
    assertHasOnlyOurKey(crypto, true);

    assertRefuses(
        "name other keys",
        () -> crypto.loadProperties(properties("keystore.alias", "known-ec"), LOADER, null));
    assertHasOnlyOurKey(crypto, true);

    assertThrows(IllegalArgumentException.class, () -> crypto.setKeyStore(partners.trustStore()));
    assertHasOnlyOurKey(crypto, true);
  }

  @Test
  void handsOutEachNamedKey() throws Exception {
    Properties current = properties("keystore.alias", RSA, "keystore.aliases", "known-ec , data");
    var old = new Properties();
    current.forEach(
        (name, value) -> old.put(name.toString().replace(Merlin.PREFIX, Merlin.OLD_PREFIX), value));

    for (Merlin crypto :
        List.of(
            new OneKeyMerlin(Application.keyStore(), RSA, "known-ec", "data"),
            new OneKeyMerlin(current, LOADER, null),
            new OneKeyMerlin(old, LOADER, null))) {
      assertEquals(RSA, crypto.getDefaultX509Identifier());
      assertEquals("EC", crypto.getPrivateKey("known-ec", null).getAlgorithm());
      assertEquals("AES", crypto.getKeyStore().getKey("data", null).getAlgorithm());
      assertRefuses("only the keys that you name", () -> crypto.getPrivateKey("rsa", null));
    }
  }

  @Test
  void handsOutNoKeyIfThePropertiesNameNone() throws Exception {
    var crypto = new OneKeyMerlin(properties(), LOADER, null);

    assertRefuses("keystore.aliases", () -> crypto.getPrivateKey(RSA, null));
    assertTrue(trusts(crypto, Application.certificate(RSA), false));
  }

  @Test
  void findsTheNamedKeyIfAnotherAliasHasItsCertificateToo() throws Exception {
    KeyStore keyStore = KeyStore.getInstance("PKCS12");
    keyStore.load(null, null);
    Twin key = Twin.of(RSA);
    keyStore.setCertificateEntry("first", key.certificate());
    keyStore.setKeyEntry(
        RSA, key.inSoftware(), Application.PASSWORD, new X509Certificate[] {key.certificate()});

    Crypto crypto = new OneKeyMerlin(keyStore, RSA);

    assertEquals(
        key.inSoftware(), crypto.getPrivateKey(key.certificate(), Wss4jTest::givePassword));
  }

  @Test
  void refusesPropertiesThatMerlinWouldMisread() throws Exception {
    String hsm = Application.HSM.getName();

    for (String file : List.of("truststore.file", "x509crl.file")) {
      assertRefuses(
          "Remove that property",
          () ->
              new OneKeyMerlin(properties("keystore.provider", hsm, file, "unread"), LOADER, null));
    }
    assertRefuses(
        "type is CloudHSM",
        () ->
            new OneKeyMerlin(
                properties("keystore.type", "PKCS12", "keystore.alias", RSA), LOADER, null));
    assertHasOnlyOurKey(
        new OneKeyMerlin(properties("keystore.provider", hsm, "keystore.alias", RSA), LOADER, null),
        true);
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
            "keystore.alias",
            RSA,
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

  /** The callback knows only the password of our key, which keeps Merlin from the other one. */
  private static void assertHasOnlyOurKey(Merlin crypto, boolean hidesOtherKeys) throws Exception {
    CallbackHandler passwords =
        callbacks -> {
          var callback = (WSPasswordCallback) callbacks[0];
          callback.setPassword(callback.getIdentifier().equals(RSA) ? "changeit" : null);
        };
    X509Certificate ours = certificatesOf(crypto, RSA)[0];
    X509Certificate other = certificatesOf(crypto, "known-ec")[0];

    assertNotNull(crypto.getPrivateKey(ours, passwords));
    assertNotNull(crypto.getPrivateKey(ours.getPublicKey(), passwords));
    assertThrows(WSSecurityException.class, () -> crypto.getPrivateKey("known-ec", null));
    assertThrows(WSSecurityException.class, () -> crypto.getPrivateKey(other, passwords));
    assertThrows(
        WSSecurityException.class, () -> crypto.getPrivateKey(other.getPublicKey(), passwords));
    assertTrue(trusts(crypto, other, false));

    if (hidesOtherKeys) {
      KeyStore shown = crypto.getKeyStore();
      assertNull(shown.getKey("known-ec", null));
      assertNull(shown.getKey("data", null));
      assertInstanceOf(KeyStore.TrustedCertificateEntry.class, shown.getEntry("known-ec", null));
      assertRefuses(
          "only the keys that you name",
          () -> Wss4jTest.sign(Wss4jTest.newSignature(), crypto, "rsa", WSConstants.RSA_SHA256));
    }
  }

  private static void assertRefuses(String reason, Executable call) {
    String refused = Failures.of(WSSecurityException.class, call).toString();
    assertTrue(refused.contains(reason), refused);
  }

  /** Returns the properties for the HSM's keystore, and further names with their values. */
  private static Properties properties(String... more) {
    var properties = new Properties();
    properties.put(Merlin.PREFIX + "keystore.type", "CloudHSM");
    properties.put(Merlin.PREFIX + "keystore.file", System.getProperty("hsmbridge.keystore"));
    properties.put(Merlin.PREFIX + "keystore.password", "changeit");
    for (int i = 0; i < more.length; i += 2) {
      properties.put(Merlin.PREFIX + more[i], more[i + 1]);
    }
    return properties;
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

  static X509Certificate[] certificatesOf(Crypto crypto, String alias) throws Exception {
    var wanted = new CryptoType(CryptoType.TYPE.ALIAS);
    wanted.setAlias(alias);
    return crypto.getX509Certificates(wanted);
  }
}
