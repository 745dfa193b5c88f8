import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import org.apache.pdfbox.cos.COSArray;
import org.apache.pdfbox.cos.COSName;
import org.apache.pdfbox.cos.COSString;
import org.apache.pdfbox.io.RandomAccessRead;
import org.apache.pdfbox.pdfparser.PDFParser;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.encryption.AccessPermission;
import org.apache.pdfbox.pdmodel.encryption.DecryptionMaterial;
import org.apache.pdfbox.pdmodel.encryption.PDCryptFilterDictionary;
import org.apache.pdfbox.pdmodel.encryption.PDEncryption;
import org.apache.pdfbox.pdmodel.encryption.ProtectionPolicy;
import org.apache.pdfbox.pdmodel.encryption.PublicKeySecurityHandler;
import org.apache.pdfbox.pdmodel.encryption.SecurityHandler;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cms.CMSEnvelopedData;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.KeyTransRecipientId;
import org.bouncycastle.cms.RecipientInformation;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.operator.GenericKey;

/**
 * Replaces {@code Loader.loadPDF} with a keystore, which reads only PKCS12 files. The HSM decrypts
 * the key of the PDF's envelope, and the JVM does the rest, so that no key is left in the HSM.
 *
 * <pre>
 * try (var source = new RandomAccessReadBufferedFile(file);
 *     PDDocument document = new HsmPdfParser(source, privateKey, certificate).parse()) {
 *   …
 * }
 * </pre>
 *
 * <p>It takes only RSA keys. The document's key is in the JVM's memory.
 */
public final class HsmPdfParser extends PDFParser {
  private final PrivateKey privateKey;
  private final X509Certificate certificate;
  private PDEncryption encryption;

  /** Creates the parser of one document. Find the key once, and pass it to each parser. */
  public HsmPdfParser(RandomAccessRead source, PrivateKey privateKey, X509Certificate certificate)
      throws IOException {
    super(source);
    this.privateKey = privateKey;
    this.certificate = certificate;
  }

  @Override
  protected void prepareDecryption() throws IOException {
    if (encryption != null || document.getEncryptionDictionary() == null) {
      return;
    }

    encryption = new PDEncryption(document.getEncryptionDictionary());
    if (!PublicKeySecurityHandler.FILTER.equals(encryption.getFilter())) {
      throw new IOException("The PDF is not encrypted for a certificate.");
    }

    var handler = new Handler();
    handler.prepareForDecryption(encryption, document.getDocumentID(), null);
    encryption.setSecurityHandler(handler);
    securityHandler = handler;
  }

  // PDFBox bypasses prepareDecryption when it repairs a file, and then has these two itself.

  @Override
  protected PDEncryption getEncryption() throws IOException {
    return encryption == null ? super.getEncryption() : encryption;
  }

  @Override
  protected AccessPermission getAccessPermission() throws IOException {
    return encryption == null
        ? super.getAccessPermission()
        : securityHandler.getCurrentAccessPermission();
  }

  /**
   * Derives the document's key as ISO 32000 says in "Public-key encryption algorithms". PDFBox's
   * own handler is final, and unwraps the envelope's key into the HSM.
   */
  private final class Handler extends SecurityHandler<ProtectionPolicy> {
    private static final int SEED_BYTES = 20;
    private static final int PERMISSION_BYTES = 4;

    @Override
    public void prepareForDecryption(PDEncryption settings, COSArray id, DecryptionMaterial unused)
        throws IOException {
      PDCryptFilterDictionary filter = settings.getDefaultCryptFilterDictionary();
      boolean filterDecides = filter != null && filter.getLength() != 0;
      setKeyLength(filterDecides ? filter.getLength() : settings.getLength());
      setDecryptMetadata(filterDecides ? filter.isEncryptMetaData() : settings.isEncryptMetaData());
      if (filter != null && hasCryptFilters(settings)) {
        COSName method = filter.getCryptFilterMethod();
        setAES(COSName.AESV2.equals(method) || COSName.AESV3.equals(method));
      }

      try {
        List<byte[]> envelopes = envelopesOf(settings, filter);
        byte[] content = recipientIn(envelopes).getContent(new DecryptingRecipient(privateKey));
        if (content.length != SEED_BYTES + PERMISSION_BYTES) {
          throw new IOException("The PDF's envelope is damaged.");
        }

        var allowed = new AccessPermission(Arrays.copyOfRange(content, SEED_BYTES, content.length));
        allowed.setReadOnly();
        setCurrentAccessPermission(allowed);
        setEncryptionKey(deriveKey(settings, Arrays.copyOf(content, SEED_BYTES), envelopes));
      } catch (CMSException | GeneralSecurityException e) {
        throw new IOException(e);
      }
    }

    private byte[] deriveKey(PDEncryption settings, byte[] seed, List<byte[]> envelopes)
        throws GeneralSecurityException, IOException {
      var hash = MessageDigest.getInstance(settings.getVersion() == 5 ? "SHA-256" : "SHA-1");
      int length = getKeyLength() / Byte.SIZE;
      if (length < 1 || length > hash.getDigestLength()) {
        throw new IOException("The PDF's key cannot have " + getKeyLength() + " bits.");
      }

      hash.update(seed);
      envelopes.forEach(hash::update);
      if (hasCryptFilters(settings) && !isDecryptMetadata()) {
        hash.update(new byte[] {-1, -1, -1, -1});
      }
      return Arrays.copyOf(hash.digest(), length);
    }

    /** {@code PDDocument.protect} replaces this handler, so PDFBox never calls this. */
    @Override
    public void prepareDocumentForEncryption(PDDocument unused) {
      throw new UnsupportedOperationException();
    }
  }

  private static boolean hasCryptFilters(PDEncryption settings) {
    return settings.getVersion() == 4 || settings.getVersion() == 5;
  }

  private static List<byte[]> envelopesOf(PDEncryption settings, PDCryptFilterDictionary filter)
      throws IOException {
    COSArray recipients = settings.getCOSObject().getCOSArray(COSName.RECIPIENTS);
    if (recipients == null && filter != null) {
      recipients = filter.getCOSObject().getCOSArray(COSName.RECIPIENTS);
    }

    List<byte[]> envelopes = new ArrayList<>();
    for (int i = 0; recipients != null && i < recipients.size(); i++) {
      if (!(recipients.getObject(i) instanceof COSString envelope)) {
        throw new IOException("The PDF's list of recipients is damaged.");
      }
      envelopes.add(envelope.getBytes());
    }
    return envelopes;
  }

  /** Reads all envelopes, and returns the first entry that is for the certificate. */
  private RecipientInformation recipientIn(List<byte[]> envelopes)
      throws CMSException, GeneralSecurityException, IOException {
    List<RecipientInformation> all = new ArrayList<>();
    for (byte[] envelope : envelopes) {
      all.addAll(new CMSEnvelopedData(envelope).getRecipientInfos().getRecipients());
    }

    var ours = new JcaX509CertificateHolder(certificate);
    return all.stream()
        .filter(each -> each.getRID() instanceof KeyTransRecipientId id && id.match(ours))
        .findFirst()
        .orElseThrow(() -> new IOException("The PDF is not encrypted for this certificate."));
  }

  private static final class DecryptingRecipient extends JceKeyTransEnvelopedRecipient {
    private final PrivateKey privateKey;

    DecryptingRecipient(PrivateKey privateKey) {
      super(privateKey);
      this.privateKey = privateKey;
    }

    @Override
    protected Key extractSecretKey(
        AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
        throws CMSException {
      try {
        byte[] key = rsaCipher(transport).doFinal(encryptedKey);
        return helper.getJceKey(content, new GenericKey(content, key));
      } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
        throw new CMSException("Cannot decrypt the key of the PDF's envelope.", e);
      }
    }

    /** Names no provider, so the JDK takes the one that has the key. */
    private Cipher rsaCipher(AlgorithmIdentifier transport)
        throws GeneralSecurityException, IOException {
      if (transport.getAlgorithm().equals(PKCSObjectIdentifiers.rsaEncryption)) {
        Cipher rsa = Cipher.getInstance("RSA/ECB/PKCS1Padding");
        rsa.init(Cipher.DECRYPT_MODE, privateKey);
        return rsa;
      }
      if (!transport.getAlgorithm().equals(PKCSObjectIdentifiers.id_RSAES_OAEP)) {
        throw new GeneralSecurityException("The key was not encrypted with RSA.");
      }

      OAEPParameterSpec oaep = oaepOf(transport);
      String padding = "OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding";
      Cipher rsa = Cipher.getInstance("RSA/ECB/" + padding);
      rsa.init(Cipher.DECRYPT_MODE, privateKey, oaep);
      return rsa;
    }

    private static OAEPParameterSpec oaepOf(AlgorithmIdentifier transport)
        throws GeneralSecurityException, IOException {
      if (transport.getParameters() == null) {
        throw new GeneralSecurityException("The parameters of OAEP are missing.");
      }

      AlgorithmParameters parameters = AlgorithmParameters.getInstance("OAEP");
      parameters.init(transport.getParameters().toASN1Primitive().getEncoded());
      return parameters.getParameterSpec(OAEPParameterSpec.class);
    }
  }
}
