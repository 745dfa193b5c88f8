import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.pdfbox.Loader;
import org.apache.pdfbox.io.RandomAccessReadBuffer;
import org.apache.pdfbox.pdfwriter.compress.CompressParameters;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.encryption.AccessPermission;
import org.apache.pdfbox.pdmodel.encryption.PublicKeyProtectionPolicy;
import org.apache.pdfbox.pdmodel.encryption.StandardProtectionPolicy;
import org.apache.pdfbox.pdmodel.interactive.digitalsignature.PDSignature;
import org.bouncycastle.asn1.cms.ContentInfo;
import org.bouncycastle.cms.CMSAlgorithm;
import org.junit.jupiter.api.Test;

/** {@link HsmPdfParser} and {@link SigningAlias}, compared with a PKCS#12 file. */
class PdfBoxRemedyTest {
  private static final String RSA = "known-rsa";

  private final Twin key = Twin.of(RSA);
  private final X509Certificate ours = key.certificate();
  private final X509Certificate other = Application.certificate("rsa");
  private final PdfSender sender = new PdfSender();

  /** What an application sees of a document. */
  private record Opened(String title, boolean isEncrypted, int permissions, boolean isReadOnly) {
    static Opened of(PDDocument document) throws IOException {
      try (document) {
        AccessPermission allowed = document.getCurrentAccessPermission();
        return new Opened(
            document.getDocumentInformation().getTitle(),
            document.isEncrypted(),
            allowed.getPermissionBytes(),
            allowed.isReadOnly());
      }
    }

    boolean mayPrint() {
      return new AccessPermission(permissions).canPrint();
    }
  }

  PdfBoxRemedyTest() throws Exception {}

  @Test
  void signsWithTheNamedKeyAndItsChain() throws Exception {
    KeyStore keyStore = Application.keyStore();
    byte[] pdf = PdfBoxTest.signAsTheExample(keyStore, SigningAlias.only(keyStore, RSA));

    try (PDDocument document = Loader.loadPDF(pdf)) {
      PDSignature signature = document.getLastSignatureDictionary();
      Cms.assertSignedByHsm(signature.getSignedContent(pdf), signature.getContents(), RSA);
      assertEquals(3, Cms.parse(signature.getContents()).getCertificates().size());
    }
  }

  @Test
  void signsWithNoOtherKey() throws Exception {
    KeyStore keyStore = Application.keyStore();

    assertThrows(KeyStoreException.class, () -> SigningAlias.only(keyStore, "data"));
    assertThrows(KeyStoreException.class, () -> SigningAlias.only(keyStore, "typo"));
  }

  @Test
  void signsWithNoExpiredCertificate() throws Exception {
    var partners = new Partners();
    KeyStore expired = partners.keyStore(partners.expired);

    var refused = assertThrows(KeyStoreException.class, () -> SigningAlias.only(expired, "signer"));

    assertInstanceOf(CertificateExpiredException.class, refused.getCause());
    assertEquals(
        "signer", SigningAlias.only(partners.keyStore(partners.issued), "signer").nextElement());
  }

  @Test
  void opensManyFilesAndLeavesNoKey() throws Exception {
    byte[] withRc2 = PdfBoxTest.encrypted(256, ours);
    byte[] withAes = sender.pdf(true, sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", ours));

    Load.assertLeavesNoKey(
        i ->
            assertEquals(
                PdfBoxTest.TITLE, Opened.of(parse(i % 4 == 0 ? withRc2 : withAes)).title()));
    Application.assertHsmDid("decrypt", RSA);
  }

  @Test
  void leavesNoKeyWhenItFails() throws Exception {
    byte[] damaged = sender.pdf(true, envelopeWithWrongPadding());
    byte[] withRc2 = PdfBoxTest.encrypted(256, ours);
    PrivateKey wrongKey = Application.privateKey("rsa");

    Load.assertLeavesNoKey(
        i -> {
          assertThrows(IOException.class, () -> parse(damaged));
          assertThrows(IOException.class, () -> parse(i % 2 == 0 ? damaged : withRc2, wrongKey));
        });
  }

  @Test
  void opensWhatPdfBoxWrites() throws Exception {
    for (int bits : List.of(40, 128, 256)) {
      assertTrue(openBoth(PdfBoxTest.encrypted(bits, other, ours)).mayPrint());
      assertFalse(openBoth(PdfBoxTest.encrypted(bits, ours, other)).mayPrint());
    }
    assertFalse(openBoth(PdfBoxTest.bytesOf(PdfBoxTest.invoice())).isEncrypted());
  }

  @Test
  void opensAFileWithAes128() throws Exception {
    var policy = new PublicKeyProtectionPolicy();
    policy.setEncryptionKeyLength(128);
    policy.setPreferAES(true);
    byte[] pdf = PdfBoxTest.encrypted(policy, ours);

    assertTrue(new String(pdf, ISO_8859_1).contains("/AESV2"));
    openBoth(pdf);
  }

  @Test
  void opensTheEnvelopesOfOtherWriters() throws Exception {
    for (var cipher :
        List.of(
            CMSAlgorithm.AES128_CBC,
            CMSAlgorithm.AES256_CBC,
            CMSAlgorithm.DES_EDE3_CBC,
            CMSAlgorithm.RC2_CBC)) {
      for (String hash : Arrays.asList(null, "SHA-1", "SHA-256", "SHA-512")) {
        openBoth(sender.pdf(true, sender.envelope(cipher, hash, ours)));
      }
    }
  }

  @Test
  void opensAFileForSeveralRecipientsWithPlainMetadata() throws Exception {
    byte[] forOther = sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", other);
    byte[] forBoth = sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", other, ours);

    openBoth(sender.pdf(false, forOther, forBoth, forOther));
  }

  @Test
  void opensAFileForSeveralRecipientsWithRsa15() throws Exception {
    openBoth(sender.pdf(true, sender.envelope(CMSAlgorithm.AES128_CBC, null, other, ours)));
    openBoth(sender.pdf(true, sender.envelope(CMSAlgorithm.DES_EDE3_CBC, null, ours, other)));
  }

  @Test
  void opensAFileWhoseKeyHasLostALeadingZero() throws Exception {
    byte[] envelope;
    do {
      envelope = sender.envelope(CMSAlgorithm.AES256_CBC, null, ours);
    } while (PdfSender.keyOf(envelope)[0] != 0);
    byte[] shorter = Arrays.copyOfRange(PdfSender.keyOf(envelope), 1, 256);

    openBoth(sender.pdf(true, PdfSender.withKey(envelope, shorter)));
  }

  @Test
  void nothingTellsAWrongPaddingFromOtherDamage() throws Exception {
    Set<List<String>> failures = new HashSet<>();
    try (var log = new Log(HsmPdfParser.class)) {
      for (String hash : Arrays.asList(null, "SHA-1")) {
        var transport = hash == null ? XmlSender.RSA_15 : XmlSender.OAEP_SHA1;
        byte[] good = sender.envelope(CMSAlgorithm.AES256_CBC, hash, ours);
        for (byte[] envelope :
            List.of(
                PdfSender.withKey(good, ChanceFit.CIPHERTEXT),
                PdfSender.withKey(
                    good, XmlSender.wrap(transport, ours.getPublicKey(), new byte[32])),
                PdfSender.withKey(
                    good, XmlSender.wrap(transport, ours.getPublicKey(), new byte[5])),
                sender.withTooLongContent(hash, ours),
                envelopeWithWrongPadding())) {
          failures.add(Failures.of(IOException.class, () -> parse(sender.pdf(true, envelope))));
        }
      }
      assertEquals(List.of(), log.lines());
    }

    assertEquals(1, failures.size(), failures::toString);
  }

  @Test
  void logsAnOutage() throws Throwable {
    byte[] pdf = PdfBoxTest.encrypted(256, ours);
    byte[] damaged = sender.pdf(true, envelopeWithWrongPadding());
    var expected = Failures.of(IOException.class, () -> parse(damaged));

    try (var log = new Log(HsmPdfParser.class)) {
      Failures.during(
          List.of("--fail", "decrypt"),
          () -> assertEquals(expected, Failures.of(IOException.class, () -> parse(pdf))));

      assertEquals(List.of("WARNING ProviderException"), log.lines());
    }
  }

  @Test
  void refusesTheSameFiles() throws Exception {
    byte[] forUs = sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", ours);
    byte[] good = sender.pdf(true, forUs);

    assertBothRefuse(PdfBoxTest.encrypted(256, other));
    assertBothRefuse(sender.pdf(true));
    assertBothRefuse(sender.pdf(true, envelopeWithWrongPadding()));
    assertBothRefuse(sender.pdf(true, forUs, new byte[] {1, 2, 3}));
    assertBothRefuse(Arrays.copyOf(good, 40));
    assertBothRefuse(replace(good, "Adobe.PubSec", "Acme.Handler"));
    assertBothRefuse(replace(good, "startxref", "lostxref!"));
    assertBothRefuse(withEmptyPassword());
  }

  @Test
  void keepsThePermissionsOfARepairedFile() throws Exception {
    byte[] pdf = replace(withEmptyPassword(), "startxref", "lostxref!");
    Opened remedied = Opened.of(parse(pdf));

    assertEquals(Opened.of(load(pdf)), remedied);
    assertFalse(remedied.mayPrint());
  }

  @Test
  void savesAChangeEncrypted() throws Exception {
    var saved = new ByteArrayOutputStream();
    try (PDDocument document = parse(PdfBoxTest.encrypted(256, ours))) {
      document.getDocumentInformation().setTitle("Invoice 2");
      assertThrows(IllegalStateException.class, () -> document.save(new ByteArrayOutputStream()));
      document.saveIncremental(saved);
    }

    assertFalse(saved.toString(ISO_8859_1).contains("Invoice 2"));
    assertEquals("Invoice 2", Opened.of(load(saved.toByteArray())).title());
  }

  @Test
  void worksWithAKeyInSoftware() throws Exception {
    byte[] pdf = sender.pdf(true, sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", ours));

    assertEquals(Opened.of(load(pdf)), Opened.of(parse(pdf, key.inSoftware())));
  }

  /** Changes the last byte of the padding, through the block before it. */
  private byte[] envelopeWithWrongPadding() throws Exception {
    byte[] envelope = sender.envelope(CMSAlgorithm.AES256_CBC, "SHA-256", ours);
    envelope = ContentInfo.getInstance(envelope).getEncoded("DER");
    envelope[envelope.length - 17] ^= 0x40;
    return envelope;
  }

  private static byte[] withEmptyPassword() throws IOException {
    var allowed = new AccessPermission();
    allowed.setCanPrint(false);
    var saved = new ByteArrayOutputStream();
    try (PDDocument document = PdfBoxTest.invoice()) {
      document.protect(new StandardProtectionPolicy("owner", "", allowed));
      document.save(saved, CompressParameters.NO_COMPRESSION);
    }
    return saved.toByteArray();
  }

  private static byte[] replace(byte[] pdf, String text, String replacement) {
    return new String(pdf, ISO_8859_1).replace(text, replacement).getBytes(ISO_8859_1);
  }

  private Opened openBoth(byte[] pdf) throws IOException {
    Opened remedied = Opened.of(parse(pdf));

    assertEquals(Opened.of(load(pdf)), remedied);
    assertEquals(PdfBoxTest.TITLE, remedied.title());
    return remedied;
  }

  private void assertBothRefuse(byte[] pdf) {
    assertThrows(IOException.class, () -> load(pdf));
    assertThrows(IOException.class, () -> parse(pdf));
  }

  private static PDDocument load(byte[] pdf) throws IOException {
    return Loader.loadPDF(pdf, "changeit", Twin.class.getResourceAsStream("/known-rsa.p12"), RSA);
  }

  private PDDocument parse(byte[] pdf) throws IOException {
    return parse(pdf, key.inHsm());
  }

  private PDDocument parse(byte[] pdf, PrivateKey privateKey) throws IOException {
    return new HsmPdfParser(new RandomAccessReadBuffer(pdf), privateKey, ours).parse();
  }
}
