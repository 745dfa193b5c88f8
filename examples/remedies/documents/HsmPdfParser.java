import java.io.IOException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import org.apache.pdfbox.io.RandomAccessRead;
import org.apache.pdfbox.pdfparser.PDFParser;
import org.apache.pdfbox.pdmodel.encryption.AccessPermission;
import org.apache.pdfbox.pdmodel.encryption.DecryptionMaterial;
import org.apache.pdfbox.pdmodel.encryption.PDEncryption;
import org.apache.pdfbox.pdmodel.encryption.PublicKeyDecryptionMaterial;

/** Opens a PDF with a key in the HSM. PDFBox's own parser reads only PKCS12 files. */
final class HsmPdfParser extends PDFParser {
  private final DecryptionMaterial material;
  private PDEncryption encryption;

  HsmPdfParser(RandomAccessRead source, PrivateKey key, X509Certificate certificate)
      throws IOException {
    super(source);

    // With a keystore, PDFBox would search the HSM several times for each document.
    material =
        new PublicKeyDecryptionMaterial(null, null, null) {
          @Override
          public Key getPrivateKey() {
            return key;
          }

          @Override
          public X509Certificate getCertificate() {
            return certificate;
          }
        };
  }

  @Override
  protected void prepareDecryption() throws IOException {
    if (encryption == null && document.getEncryptionDictionary() != null) {
      encryption = new PDEncryption(document.getEncryptionDictionary());
      securityHandler = encryption.getSecurityHandler();
      securityHandler.prepareForDecryption(encryption, document.getDocumentID(), material);
    }
  }

  @Override
  protected PDEncryption getEncryption() {
    return encryption;
  }

  @Override
  protected AccessPermission getAccessPermission() {
    return encryption == null ? null : securityHandler.getCurrentAccessPermission();
  }
}
