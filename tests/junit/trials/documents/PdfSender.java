import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Set;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSet;
import org.bouncycastle.asn1.cms.ContentInfo;
import org.bouncycastle.asn1.cms.EnvelopedData;
import org.bouncycastle.asn1.cms.KeyTransRecipientInfo;
import org.bouncycastle.asn1.cms.RecipientInfo;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.cms.CMSAlgorithm;
import org.bouncycastle.cms.CMSEnvelopedDataGenerator;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaAlgorithmParametersConverter;

/** Writes an encrypted PDF by hand, with BouncyCastle's envelopes, and so without PDFBox. */
final class PdfSender {
  private static final BouncyCastleProvider SOFTWARE = new BouncyCastleProvider();
  private static final HexFormat HEX = HexFormat.of();
  private static final int MAY_PRINT = 4;

  private final byte[] seed = new byte[20];

  PdfSender() {
    new SecureRandom().nextBytes(seed);
  }

  /** Returns an envelope that allows only printing. {@code hash} is null for PKCS#1 v1.5. */
  byte[] envelope(ASN1ObjectIdentifier cipher, String hash, X509Certificate... recipients)
      throws Exception {
    var generator = new CMSEnvelopedDataGenerator();
    for (X509Certificate recipient : recipients) {
      generator.addRecipientInfoGenerator(entryFor(recipient, hash).setProvider(SOFTWARE));
    }

    return seal(generator, cipher, 24);
  }

  /** Returns an envelope that has one recipient twice: with PKCS#1 v1.5, and then with OAEP. */
  byte[] withBothPaddings(X509Certificate recipient) throws Exception {
    var generator = new CMSEnvelopedDataGenerator();
    generator.addRecipientInfoGenerator(entryFor(recipient, null).setProvider(SOFTWARE));
    generator.addRecipientInfoGenerator(entryFor(recipient, "SHA-256").setProvider(SOFTWARE));
    return seal(generator, CMSAlgorithm.AES256_CBC, 24);
  }

  byte[] withTooLongContent(String hash, X509Certificate recipient) throws Exception {
    var generator = new CMSEnvelopedDataGenerator();
    generator.addRecipientInfoGenerator(entryFor(recipient, hash).setProvider(SOFTWARE));
    return seal(generator, CMSAlgorithm.AES256_CBC, 25);
  }

  private byte[] seal(CMSEnvelopedDataGenerator generator, ASN1ObjectIdentifier cipher, int length)
      throws Exception {
    byte[] content = ByteBuffer.allocate(length).put(seed).putInt(MAY_PRINT).array();
    var encryptor = new JceCMSContentEncryptorBuilder(cipher).setProvider(SOFTWARE).build();
    return generator.generate(new CMSProcessableByteArray(content), encryptor).getEncoded();
  }

  /** Returns the encrypted key of an envelope's only recipient. */
  static byte[] keyOf(byte[] envelope) {
    return entryOf(envelope).getEncryptedKey().getOctets();
  }

  /** Replaces the encrypted key of an envelope's only recipient. */
  static byte[] withKey(byte[] envelope, byte[] encryptedKey) throws Exception {
    ContentInfo info = ContentInfo.getInstance(envelope);
    KeyTransRecipientInfo old = entryOf(envelope);
    var entry =
        new KeyTransRecipientInfo(
            old.getRecipientIdentifier(),
            old.getKeyEncryptionAlgorithm(),
            new DEROctetString(encryptedKey));
    var content = EnvelopedData.getInstance(info.getContent()).getEncryptedContentInfo();
    var data =
        new EnvelopedData(null, new DERSet(new RecipientInfo(entry)), content, (ASN1Set) null);
    return new ContentInfo(info.getContentType(), data).getEncoded();
  }

  private static KeyTransRecipientInfo entryOf(byte[] envelope) {
    var data = EnvelopedData.getInstance(ContentInfo.getInstance(envelope).getContent());
    return KeyTransRecipientInfo.getInstance(data.getRecipientInfos().getObjectAt(0));
  }

  /** Returns a PDF whose title is encrypted with AES-256. */
  byte[] pdf(boolean encryptsMetadata, byte[]... envelopes) throws Exception {
    var hash = MessageDigest.getInstance("SHA-256");
    hash.update(seed);
    var recipients = new StringBuilder();
    for (byte[] envelope : envelopes) {
      hash.update(envelope);
      recipients.append('<').append(HEX.formatHex(envelope)).append('>');
    }
    byte[] key = hash.digest(HEX.parseHex(encryptsMetadata ? "" : "ffffffff"));

    Cipher aes = Cipher.getInstance("AES/CBC/PKCS5Padding", "SunJCE");
    aes.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "AES"));
    byte[] title = aes.doFinal(PdfBoxTest.TITLE.getBytes(StandardCharsets.US_ASCII));

    return fileOf(
        List.of(
            "<</Type/Catalog/Pages 2 0 R>>",
            "<</Type/Pages/Kids[]/Count 0>>",
            "<</Title<" + HEX.formatHex(aes.getIV()) + HEX.formatHex(title) + ">>>",
            """
            <</Filter/Adobe.PubSec/SubFilter/adbe.pkcs7.s5/V 5/Length 256
            /StmF/DefaultCryptFilter/StrF/DefaultCryptFilter
            /CF<</DefaultCryptFilter<</CFM/AESV3/Length 256/EncryptMetadata %b/Recipients[%s]>>>>>>\
            """
                .formatted(encryptsMetadata, recipients)));
  }

  private static JceKeyTransRecipientInfoGenerator entryFor(X509Certificate recipient, String hash)
      throws Exception {
    if (hash == null) {
      return new JceKeyTransRecipientInfoGenerator(recipient);
    }

    var mgf = new MGF1ParameterSpec(hash);
    var oaep = new OAEPParameterSpec(hash, "MGF1", mgf, PSource.PSpecified.DEFAULT);
    var converter = new JcaAlgorithmParametersConverter();
    return new JceKeyTransRecipientInfoGenerator(
        recipient, converter.getAlgorithmIdentifier(PKCSObjectIdentifiers.id_RSAES_OAEP, oaep));
  }

  private static byte[] fileOf(List<String> objects) {
    var body = new StringBuilder("%PDF-1.7\n");
    var table = new StringBuilder("xref\n0 5\n0000000000 65535 f \n");
    for (int i = 0; i < objects.size(); i++) {
      table.append("%010d 00000 n \n".formatted(body.length()));
      body.append("%d 0 obj\n%s\nendobj\n".formatted(i + 1, objects.get(i)));
    }

    String trailer = "trailer\n<</Size 5/Root 1 0 R/Info 3 0 R/Encrypt 4 0 R/ID[<01><01>]>>\n";
    String file = body.toString() + table + trailer + "startxref\n" + body.length() + "\n%%EOF\n";
    return file.getBytes(StandardCharsets.US_ASCII);
  }
}
