import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.AcceptFinding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.util.Base64;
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
  void skipsAKeyOfRsa15ThatCannotBeForTheContent() throws Exception {
    String tooShort = new XmlSender(XMLCipher.AES_128).encryptedKey(XmlSender.RSA_15, ours, "");
    String forUs = sender.encryptedKey(XmlSender.RSA_15, ours, "");

    assertEquals("book", decrypt(sender.order("book", tooShort + forUs)));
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
    var usual =
        assertThrows(
            XMLEncryptionException.class, () -> SantuarioTest.decrypt(order, key.inSoftware()));
    var remedied = assertThrows(XMLEncryptionException.class, () -> decrypt(order));

    assertEquals(usual.getMessage(), remedied.getMessage());
  }

  private String decrypt(Document order) throws Exception {
    return decrypt(XMLCipher.getInstance(), order, key.inHsm(), Application.HSM);
  }

  private static String decrypt(
      XMLCipher cipher, Document order, PrivateKey privateKey, Provider provider) throws Exception {
    Element encryptedData = XmlSender.encryptedDataOf(order);
    HsmKeyResolver.init(cipher, encryptedData, privateKey, provider);
    cipher.doFinal(order, encryptedData);
    return order.getDocumentElement().getTextContent();
  }
}
