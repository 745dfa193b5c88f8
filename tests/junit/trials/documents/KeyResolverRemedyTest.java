import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.testing.TestHsm;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.xml.security.Init;
import org.apache.xml.security.encryption.XMLCipher;
import org.apache.xml.security.encryption.XMLEncryptionException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.w3c.dom.Element;

/** {@link HsmKeyResolver}, compared with {@code setKEK} and a key in software. */
class KeyResolverRemedyTest {
  private static final String LARGE = "x".repeat(20_000);
  private static final byte[] NO_XML = "\0 These bytes are no XML: <".getBytes(UTF_8);
  private static final List<String> ONE_OF_EACH_MODE =
      List.of(XMLCipher.AES_256_GCM, XMLCipher.AES_128, XMLCipher.TRIPLEDES);

  private final XmlSender sender = new XmlSender(XMLCipher.AES_256_GCM);
  private final Twin key = Twin.of("known-rsa");
  private final PublicKey ours = key.certificate().getPublicKey();
  private final PublicKey stranger = Application.certificate("rsa").getPublicKey();

  KeyResolverRemedyTest() throws Exception {}

  @BeforeAll
  static void start() {
    Init.init();
  }

  @Test
  void decryptsLargeDocumentsAndLeavesNoKey() throws Exception {
    String encryptedKey = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    Load.assertLeavesNoKey(i -> assertEquals(LARGE, decrypt(sender.order(LARGE, encryptedKey))));
    Application.assertHsmDid("decrypt", "known-rsa");
  }

  @Test
  void leavesNoKeyWhenItFails() throws Exception {
    Load.assertLeavesNoKey(
        i -> {
          Document order = XmlSender.damaged(orderWith(XmlSender.OAEP_SHA1), i % 2);
          assertThrows(XMLEncryptionException.class, () -> decrypt(order));
        });
  }

  @Test
  void followsTheMethodOfTheKey() throws Exception {
    for (XmlSender.Transport transport : XmlSender.OAEP_WITH_ONE_HASH) {
      assertBothDecrypt(orderWith(transport));
    }
    assertBothDecrypt(orderWith(XmlSender.RSA_15));
  }

  @Test
  void followsTheMethodOfTheContent() throws Exception {
    for (String method : XmlSender.CONTENT_METHODS) {
      var other = new XmlSender(method);
      assertBothDecrypt(other.order("book", other.encryptedKey(XmlSender.OAEP_SHA1, ours, "")));
    }
  }

  @Test
  @AcceptFinding(name = "oaep-two-hashes", reason = "A cluster may have it")
  @AcceptFinding(name = "oaep-label", reason = "A cluster may have it")
  void passesOnTheMaskAndTheLabel() throws Exception {
    assertBothDecrypt(orderWith(XmlSender.TWO_HASHES));
    assertBothDecrypt(orderWith(XmlSender.LABEL));
  }

  @Test
  void findsItsKeyAmongSeveralRecipients() throws Exception {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    String forOther = sender.encryptedKey(XmlSender.OAEP_SHA1, stranger, "");
    String ofLongerKey = forOther.replace("<e:CipherValue>", "<e:CipherValue>" + "B".repeat(172));
    String underAes = forOther.replace("rsa-oaep-mgf1p", "kw-aes256");

    assertBothDecrypt(sender.order("book", forOther + ofLongerKey + underAes + forUs + forOther));
  }

  @Test
  void skipsAKeyOfRsa15ThatIsForOtherContent() throws Exception {
    String forOther = new XmlSender(XMLCipher.AES_128).encryptedKey(XmlSender.RSA_15, ours, "");
    String forUs = sender.encryptedKey(XmlSender.RSA_15, ours, "");

    assertEquals("book", decrypt(sender.order("book", forOther + forUs)));
  }

  @Test
  void skipsAnotherRecipientsRsa15ThatFitsByChance() throws Exception {
    // The wrong key makes an empty plaintext of the short one, which is XML too.
    for (String xml : List.of("<item>" + "book".repeat(20) + "</item>", "<a/>")) {
      for (String method : ONE_OF_EACH_MODE) {
        var writer = new XmlSender(method);
        for (String keys : rsa15InBothOrders(writer)) {
          Document order = writer.order(xml.getBytes(UTF_8), keys);
          Document usual = (Document) order.cloneNode(true);
          var hsm = new ChanceFit(writer.wrongKeyThatFits(order));

          SantuarioTest.decrypt(usual, key.inSoftware());
          decrypt(XMLCipher.getInstance(), order, key.inHsm(), hsm);

          assertTrue(usual.isEqualNode(order), method);
        }
      }
    }
  }

  @Test
  void neverGivesTheBytesOfAKeyThatFitsByChance() throws Exception {
    for (String method : ONE_OF_EACH_MODE) {
      var writer = new XmlSender(method);
      for (String keys : rsa15InBothOrders(writer)) {
        Document order = writer.order(NO_XML, keys);
        Element data = XmlSender.encryptedDataOf(order);
        var hsm = new ChanceFit(writer.wrongKeyThatFits(order));
        XMLCipher usual = XMLCipher.getInstance();
        usual.init(XMLCipher.DECRYPT_MODE, null);
        usual.setKEK(key.inSoftware());
        usual.loadEncryptedData(order, data);

        assertArrayEquals(NO_XML, usual.decryptToByteArray(data));
        if (method.endsWith("gcm")) {
          assertArrayEquals(NO_XML, bytesOf(order, hsm));
        } else {
          assertThrows(XMLEncryptionException.class, () -> bytesOf(order, hsm));
        }
      }
    }
  }

  @Test
  void decryptsBytesIfTheKeyThatFitsByChanceHasAnotherLength() throws Exception {
    var writer = new XmlSender(XMLCipher.AES_128);
    for (String keys : rsa15InBothOrders(writer)) {
      Document order = writer.order(NO_XML, keys);
      var hsm = new ChanceFit(new XmlSender(XMLCipher.AES_256).wrongKeyThatFits(order));

      assertArrayEquals(NO_XML, bytesOf(order, hsm));
    }
  }

  /** Otherwise a sender who lists a key twice would learn whether its padding is right. */
  @Test
  void treatsTheRandomAnswerToAWrongPaddingLikeAKey() throws Exception {
    var writer = new XmlSender(XMLCipher.AES_128);
    String wronglyPadded = XmlSender.encryptedKey(XmlSender.RSA_15, ChanceFit.CIPHERTEXT, "");
    Document order = writer.order("<a/>".getBytes(UTF_8), wronglyPadded + wronglyPadded);
    var hsm = new ChanceFit(writer.wrongKeyThatFits(order));

    assertArrayEquals(new byte[0], bytesOf(order, hsm));
    assertEquals("", decrypt(XMLCipher.getInstance(), order, key.inHsm(), hsm));
  }

  @Test
  void canRefuseAllButOaepAndGcmBeforeItAsksTheHsm() throws Exception {
    var cbc = new XmlSender(XMLCipher.AES_128);
    Document withCbc = cbc.order("book", cbc.encryptedKey(XmlSender.OAEP_SHA1, ours, ""));
    Document safe = orderWith(XmlSender.OAEP_SHA1);
    XMLCipher cipher = XMLCipher.getInstance();

    for (Document order : List.of(withCbc, orderWith(XmlSender.RSA_15))) {
      Element data = XmlSender.encryptedDataOf(order);
      assertThrows(
          XMLEncryptionException.class,
          () -> HsmKeyResolver.initForOaepAndGcm(cipher, data, key.inHsm(), Application.HSM));
    }
    assertEquals(Map.of(), TestHsm.current().operations("known-rsa"));

    Element data = XmlSender.encryptedDataOf(safe);
    HsmKeyResolver.initForOaepAndGcm(cipher, data, key.inHsm(), Application.HSM);
    assertEquals("book", cipher.doFinal(safe, data).getDocumentElement().getTextContent());
  }

  @Test
  void saysSoIfNoKeyIsForRsa() throws Exception {
    Document order = sender.order("book", "");

    var refused = assertThrows(XMLEncryptionException.class, () -> decrypt(order));

    assertTrue(refused.getMessage().contains("no EncryptedKey for RSA"), refused.getMessage());
  }

  @Test
  void initStillServesBytesThatHaveATag() throws Exception {
    Document order = sender.order(NO_XML, sender.encryptedKey(XmlSender.OAEP_SHA1, ours, ""));
    Element data = XmlSender.encryptedDataOf(withoutType(order));
    XMLCipher cipher = XMLCipher.getInstance();

    HsmKeyResolver.init(cipher, data, key.inHsm(), Application.HSM);

    assertArrayEquals(NO_XML, cipher.decryptToByteArray(data));
  }

  @Test
  void takesWhatSloppySendersWrite() throws Exception {
    var writer = new XmlSender(XMLCipher.AES_128_GCM);
    Document mislabelled = writer.order("book", writer.encryptedKey(XmlSender.RSA_15, ours, ""));
    var method =
        XmlSender.encryptedDataOf(mislabelled).getElementsByTagNameNS("*", "EncryptionMethod");
    ((Element) method.item(0)).setAttribute("Algorithm", XMLCipher.AES_256_GCM);

    assertBothDecrypt(mislabelled);
    assertBothDecrypt(sender.order("book", sender.shortEncryptedKey(ours, "")));
  }

  @Test
  void readsThePlaintextWithTheNamespacesAroundIt() throws Exception {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    Document order = sender.order("<s:item>book</s:item>".getBytes(UTF_8), forUs);
    order.getDocumentElement().setAttributeNS("http://www.w3.org/2000/xmlns/", "xmlns:s", "urn:s");

    assertBothDecrypt(order);
  }

  @Test
  void skipsRecipientsWithOtherKeySizes() throws Exception {
    for (XmlSender.Transport transport : List.of(XmlSender.OAEP_SHA1, XmlSender.RSA_15)) {
      String keys = "";
      for (int bytes : List.of(128, 250, 384, 512)) {
        keys += XmlSender.encryptedKey(transport, Arrays.copyOf(ChanceFit.CIPHERTEXT, bytes), "");
      }

      assertBothDecrypt(sender.order("book", keys + sender.encryptedKey(transport, ours, "")));
    }
  }

  /** It has no finding, because the HSM never sees the two hashes. */
  @Test
  void asksTheHsmOnlyUntilAKeyWorks() throws Exception {
    String unusual = sender.encryptedKey(XmlSender.TWO_HASHES, stranger, "");
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");

    assertBothDecrypt(sender.order("book", unusual + forUs + forUs));
    assertEquals(Map.of("decrypt", 1L), TestHsm.current().operations("known-rsa"));
  }

  @Test
  void refusesTooManyRecipientsBeforeItAsksTheHsm() throws Exception {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    Document tooMany = sender.order("book", forUs.repeat(65));

    var refused = assertThrows(XMLEncryptionException.class, () -> decrypt(tooMany));

    assertTrue(refused.getMessage().contains("more than 64 recipients"), refused.getMessage());
    assertEquals(Map.of(), TestHsm.current().operations("known-rsa"));
    assertBothDecrypt(sender.order("book", forUs.repeat(64)));
  }

  @Test
  void refusesContentWithACipherForKeys() throws Exception {
    Document order = orderWith(XmlSender.OAEP_SHA1);
    var method = (Element) order.getElementsByTagNameNS("*", "EncryptionMethod").item(0);
    method.setAttribute("Algorithm", XMLCipher.AES_256_KeyWrap);

    var refused = assertThrows(XMLEncryptionException.class, () -> decrypt(order));

    assertTrue(refused.getMessage().contains("names no cipher for content"), refused.getMessage());
  }

  @Test
  void nothingTellsAWrongPaddingFromOtherDamage() throws Exception {
    Set<List<String>> failures = new HashSet<>();
    var printed = new ByteArrayOutputStream();
    PrintStream before = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try (var log = new Log(HsmKeyResolver.class)) {
      for (String method : ONE_OF_EACH_MODE) {
        for (XmlSender.Transport transport : List.of(XmlSender.OAEP_SHA1, XmlSender.RSA_15)) {
          for (Document order : damagedOrders(method, transport)) {
            failures.add(Failures.of(XMLEncryptionException.class, () -> decrypt(order)));
          }
        }
      }
      assertEquals(List.of(), log.lines());
    } finally {
      System.setErr(before);
    }

    assertEquals(1, failures.size(), failures::toString);
    assertEquals("", printed.toString(UTF_8));
  }

  @Test
  void logsAnOutageOnceForADocument() throws Throwable {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    Document order = sender.order("book", forUs + forUs);
    Document damaged = XmlSender.damaged(orderWith(XmlSender.OAEP_SHA1), 1);
    var expected = Failures.of(XMLEncryptionException.class, () -> decrypt(damaged));

    try (var log = new Log(HsmKeyResolver.class)) {
      Failures.during(
          List.of("--fail", "decrypt"),
          () ->
              assertEquals(
                  expected, Failures.of(XMLEncryptionException.class, () -> decrypt(order))));

      assertEquals(List.of("WARNING ProviderException"), log.lines());
    }
  }

  @Test
  void refusesTheSameDocuments() throws Exception {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");

    assertBothRefuse(sender.order("book", sender.encryptedKey(XmlSender.OAEP_SHA1, stranger, "")));
    assertBothRefuse(sender.order("book", ""));
    assertBothRefuse(sender.order("book", forUs.replace("rsa-oaep-mgf1p", "kw-aes256")));
    assertBothRefuse(XmlSender.damaged(sender.order("book", forUs), 0));
    assertBothRefuse(XmlSender.damaged(sender.order("book", forUs), 1));
  }

  @Test
  void readsNoKeyFromAFile(@TempDir Path folder) throws Exception {
    String forUs = sender.encryptedKey(XmlSender.OAEP_SHA1, ours, "");
    String value = forUs.replaceAll("(?s).*<e:CipherValue>|</e:CipherValue>.*", "");
    Path file = Files.write(folder.resolve("key"), Base64.getDecoder().decode(value));
    String reference = "<e:CipherReference URI='" + file.toUri() + "'/>";

    assertBothRefuse(
        sender.order("book", forUs.replaceAll("<e:CipherValue>.*</e:CipherValue>", reference)));
  }

  @Test
  void forgetsTheKeyOfTheLastDocument() throws Exception {
    XMLCipher cipher = XMLCipher.getInstance();
    decrypt(cipher, orderWith(XmlSender.OAEP_SHA1), key.inHsm(), Application.HSM);
    Document withoutKey = sender.order("book", "");

    assertThrows(
        XMLEncryptionException.class,
        () -> decrypt(cipher, withoutKey, key.inHsm(), Application.HSM));
  }

  @Test
  void worksWithAnotherProvider() throws Exception {
    Provider software = Security.getProvider("SunJCE");
    for (XmlSender.Transport transport : XmlSender.OAEP_WITH_ONE_HASH) {
      Document order = orderWith(transport);
      assertEquals("book", decrypt(XMLCipher.getInstance(), order, key.inSoftware(), software));
    }
  }

  private Document orderWith(XmlSender.Transport transport) throws Exception {
    return sender.order("book", sender.encryptedKey(transport, ours, ""));
  }

  private void assertBothDecrypt(Document order) throws Exception {
    assertEquals("book", SantuarioTest.decrypt((Document) order.cloneNode(true), key.inSoftware()));
    assertEquals("book", decrypt(order));
  }

  private void assertBothRefuse(Document order) {
    assertThrows(
        XMLEncryptionException.class, () -> SantuarioTest.decrypt(order, key.inSoftware()));
    assertThrows(XMLEncryptionException.class, () -> decrypt(order));
  }

  private List<String> rsa15InBothOrders(XmlSender writer) throws Exception {
    String forUs = writer.encryptedKey(XmlSender.RSA_15, ours, "");
    String forOther = XmlSender.encryptedKey(XmlSender.RSA_15, ChanceFit.CIPHERTEXT, "");
    return List.of(forOther + forUs, forUs + forOther);
  }

  private List<Document> damagedOrders(String method, XmlSender.Transport transport)
      throws Exception {
    var writer = new XmlSender(method);
    String item = "book".repeat(20); // too long to be XML by chance
    String forUs = writer.encryptedKey(transport, ours, "");
    byte[] tooShort = XmlSender.wrap(transport, ours, new byte[5]);
    Document textAsRoot = writer.order("text".getBytes(UTF_8), forUs);
    textAsRoot.replaceChild(XmlSender.encryptedDataOf(textAsRoot), textAsRoot.getDocumentElement());
    Document noXml = writer.order(NO_XML, forUs);

    return List.of(
        XmlSender.damaged(writer.order(item, forUs), 0),
        writer.order(item, new XmlSender(method).encryptedKey(transport, ours, "")),
        writer.order(item, XmlSender.encryptedKey(transport, tooShort, "")),
        writer.withWrongPadding(writer.order(item, forUs)),
        writer.order(NO_XML, forUs),
        method.endsWith("gcm") ? noXml : withoutType(noXml),
        textAsRoot);
  }

  private byte[] bytesOf(Document order, Provider hsm) throws Exception {
    Element data = XmlSender.encryptedDataOf(order);
    return HsmKeyResolver.decryptToByteArray(XMLCipher.getInstance(), data, key.inHsm(), hsm);
  }

  private static Document withoutType(Document order) {
    XmlSender.encryptedDataOf(order).removeAttribute("Type");
    return order;
  }

  private String decrypt(Document order) throws Exception {
    return decrypt(XMLCipher.getInstance(), order, key.inHsm(), Application.HSM);
  }

  static String decrypt(XMLCipher cipher, Document order, PrivateKey privateKey, Provider provider)
      throws Exception {
    Element encryptedData = XmlSender.encryptedDataOf(order);
    HsmKeyResolver.init(cipher, encryptedData, privateKey, provider);
    cipher.doFinal(order, encryptedData);
    return order.getDocumentElement().getTextContent();
  }
}
