import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.junit.CloudHsmTest;
import java.io.IOException;
import java.security.InvalidKeyException;
import java.security.PublicKey;
import java.util.List;
import javax.crypto.Cipher;
import org.apache.pdfbox.io.RandomAccessReadBuffer;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.xml.security.Init;
import org.apache.xml.security.encryption.XMLCipher;
import org.apache.xml.security.encryption.XMLEncryptionException;
import org.bouncycastle.cms.CMSAlgorithm;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** The remedies that decrypt, in a cluster that refuses RSA 1.5. It needs its own JVM. */
@CloudHsmTest(clusterMode = "fips")
class FipsRemedyTest {
  private static final List<String> ONE_WARNING = List.of("WARNING ProviderException");

  private final Twin key = Twin.of("known-rsa");
  private final PublicKey ours = key.certificate().getPublicKey();
  private final XmlSender xml = new XmlSender(XMLCipher.AES_256_GCM);
  private final PdfSender pdf = new PdfSender();

  FipsRemedyTest() throws Exception {}

  @BeforeAll
  static void start() {
    Init.init();
  }

  /** It has no finding, because the HSM never sees the RSA 1.5. */
  @Test
  void decryptsLargeXmlAfterAnotherRecipientsRsa15() throws Exception {
    String large = "x".repeat(20_000);
    PublicKey stranger = Application.certificate("rsa").getPublicKey();
    String forOther = xml.encryptedKey(XmlSender.RSA_15, stranger, "");
    Document order = xml.order(large, forOther + xml.encryptedKey(XmlSender.OAEP_SHA1, ours, ""));

    assertEquals(large, SantuarioTest.decrypt((Document) order.cloneNode(true), key.inSoftware()));
    assertEquals(large, decrypt(order));
  }

  @Test
  @AcceptFinding(name = "fips-pkcs1-encryption", reason = "The refusal is what is tested")
  void logsWhyXmlWithOnlyRsa15Fails() throws Exception {
    Document order = xml.order("book", xml.encryptedKey(XmlSender.RSA_15, ours, ""));

    try (var log = new Log(HsmKeyResolver.class)) {
      assertThrows(XMLEncryptionException.class, () -> decrypt(order));
      assertEquals(ONE_WARNING, log.lines());
    }
  }

  @Test
  void opensAPdfAfterEntriesWithRsa15() throws Exception {
    byte[] forOther = pdf.envelope(CMSAlgorithm.AES256_CBC, null, Application.certificate("rsa"));

    assertEquals(
        PdfBoxTest.TITLE,
        titleOf(pdf.pdf(true, forOther, pdf.withBothPaddings(key.certificate()))));
  }

  @Test
  @AcceptFinding(name = "fips-pkcs1-encryption", reason = "The refusal is what is tested")
  void logsWhyAPdfOfPdfBoxFails() throws Exception {
    byte[] file = PdfBoxTest.encrypted(256, key.certificate());

    try (var log = new Log(HsmPdfParser.class)) {
      assertThrows(IOException.class, () -> titleOf(file));
      assertEquals(ONE_WARNING, log.lines());
    }
  }

  @Test
  @AcceptFinding(name = "fips-pkcs1-encryption", reason = "The refusal is what is tested")
  void soapWithRsa15NeitherFloodsTheLogNorHidesAnOutage() throws Throwable {
    var provider = new ContentKeyProvider(Application.HSM);

    try (var log = new Log(ContentKeyProvider.class)) {
      for (int i = 0; i < 5; i++) {
        assertThrows(InvalidKeyException.class, () -> unwrap(provider, "PKCS1Padding"));
      }
      assertEquals(ONE_WARNING, log.lines());

      Failures.during(
          List.of("--busy"),
          () -> assertThrows(InvalidKeyException.class, () -> unwrap(provider, "OAEPPadding")));
      assertEquals(List.of("WARNING ProviderException", "WARNING InternalException"), log.lines());
    }
  }

  private void unwrap(ContentKeyProvider provider, String padding) throws Exception {
    Cipher cipher = Cipher.getInstance("RSA/ECB/" + padding, provider);
    cipher.init(Cipher.UNWRAP_MODE, key.inHsm());
    cipher.unwrap(ChanceFit.CIPHERTEXT, "AES", Cipher.SECRET_KEY);
  }

  private String decrypt(Document order) throws Exception {
    return KeyResolverRemedyTest.decrypt(
        XMLCipher.getInstance(), order, key.inHsm(), Application.HSM);
  }

  private String titleOf(byte[] file) throws IOException {
    var parser = new HsmPdfParser(new RandomAccessReadBuffer(file), key.inHsm(), key.certificate());
    try (PDDocument document = parser.parse()) {
      return document.getDocumentInformation().getTitle();
    }
  }
}
