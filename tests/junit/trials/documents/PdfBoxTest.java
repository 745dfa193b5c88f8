import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Enumeration;
import java.util.List;
import org.apache.pdfbox.Loader;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.PDPage;
import org.apache.pdfbox.pdmodel.encryption.AccessPermission;
import org.apache.pdfbox.pdmodel.encryption.PublicKeyProtectionPolicy;
import org.apache.pdfbox.pdmodel.encryption.PublicKeyRecipient;
import org.apache.pdfbox.pdmodel.interactive.digitalsignature.PDSignature;
import org.bouncycastle.cert.jcajce.JcaCertStore;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.CMSSignedDataGenerator;
import org.bouncycastle.cms.jcajce.JcaSignerInfoGeneratorBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaDigestCalculatorProviderBuilder;
import org.junit.jupiter.api.Test;

/** PDFBox, as in its example CreateSignature and the Javadoc of {@code Loader.loadPDF}. */
class PdfBoxTest {
  static final String TITLE = "Invoice 1";

  @Test
  void signsWithFirstKey() throws Exception {
    KeyStore keyStore = Application.keyStore();
    signAsTheExample(keyStore, keyStore.aliases());
  }

  @Test
  void decrypts() throws Exception {
    byte[] pdf = encrypted(256, Application.certificate("rsa"));
    String password = new String(Application.PASSWORD);
    try (InputStream keyStore = new FileInputStream(System.getProperty("hsmbridge.keystore"));
        PDDocument document = Loader.loadPDF(pdf, password, keyStore, "rsa")) {
      assertEquals(TITLE, document.getDocumentInformation().getTitle());
    }
    Application.assertHsmDid("decrypt", "rsa");
  }

  /** The example takes the first alias that has a certificate, and casts each key until then. */
  static byte[] signAsTheExample(KeyStore keyStore, Enumeration<String> aliases) throws Exception {
    PrivateKey privateKey;
    Certificate[] chain;
    do {
      String alias = aliases.nextElement();
      privateKey = (PrivateKey) keyStore.getKey(alias, Application.PASSWORD);
      chain = keyStore.getCertificateChain(alias);
    } while (chain == null);

    return sign(privateKey, chain);
  }

  private static byte[] sign(PrivateKey key, Certificate[] chain) throws IOException {
    var signature = new PDSignature();
    signature.setFilter(PDSignature.FILTER_ADOBE_PPKLITE);
    signature.setSubFilter(PDSignature.SUBFILTER_ADBE_PKCS7_DETACHED);

    var signed = new ByteArrayOutputStream();
    try (PDDocument document = Loader.loadPDF(bytesOf(invoice()))) {
      document.addSignature(signature, content -> cmsOf(content, key, chain));
      document.saveIncremental(signed);
    }
    return signed.toByteArray();
  }

  private static byte[] cmsOf(InputStream content, PrivateKey key, Certificate[] chain)
      throws IOException {
    try {
      var signer = new JcaContentSignerBuilder("SHA256WithRSA").build(key);
      var digests = new JcaDigestCalculatorProviderBuilder().build();
      var generator = new CMSSignedDataGenerator();
      generator.addSignerInfoGenerator(
          new JcaSignerInfoGeneratorBuilder(digests).build(signer, (X509Certificate) chain[0]));
      generator.addCertificates(new JcaCertStore(List.of(chain)));
      return generator.generate(new CMSProcessableByteArray(content.readAllBytes())).getEncoded();
    } catch (GeneralSecurityException | CMSException | OperatorCreationException e) {
      throw new IOException(e);
    }
  }

  /** Returns what a sender makes with PDFBox. Only the last recipient may print. */
  static byte[] encrypted(int bits, X509Certificate... certificates) throws IOException {
    var policy = new PublicKeyProtectionPolicy();
    policy.setEncryptionKeyLength(bits);
    return encrypted(policy, certificates);
  }

  static byte[] encrypted(PublicKeyProtectionPolicy policy, X509Certificate... certificates)
      throws IOException {
    for (X509Certificate certificate : certificates) {
      var permission = new AccessPermission();
      permission.setCanModify(false);
      permission.setCanPrint(certificate == certificates[certificates.length - 1]);
      var recipient = new PublicKeyRecipient();
      recipient.setX509(certificate);
      recipient.setPermission(permission);
      policy.addRecipient(recipient);
    }

    PDDocument document = invoice();
    document.protect(policy);
    return bytesOf(document);
  }

  static PDDocument invoice() {
    var document = new PDDocument();
    document.addPage(new PDPage());
    document.getDocumentInformation().setTitle(TITLE);
    return document;
  }

  /** Saves and closes a document. */
  static byte[] bytesOf(PDDocument document) throws IOException {
    try (document) {
      var bytes = new ByteArrayOutputStream();
      document.save(bytes);
      return bytes.toByteArray();
    }
  }
}
