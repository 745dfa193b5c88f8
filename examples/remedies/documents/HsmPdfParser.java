import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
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
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cms.CMSEnvelopedData;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.KeyTransRecipientId;
import org.bouncycastle.cms.RecipientInformation;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.operator.DefaultSecretKeySizeProvider;
import org.bouncycastle.operator.GenericKey;

/**
 * Replaces PDFBox's {@code Loader.loadPDF} with a keystore. The HSM decrypts the key of the PDF's
 * envelope, and the JVM does the rest, so that no key is left in the HSM. It reads envelopes with
 * AES-CBC, Triple DES and RC2, for one or several recipients, and gives the document your
 * recipient's permissions.
 *
 * <pre>
 * try (var source = new RandomAccessReadBufferedFile(file);
 *     PDDocument document = new HsmPdfParser(source, privateKey, certificate).parse()) {
 *   …
 * }
 * </pre>
 *
 * <p><b>Symptom:</b> {@code Loader.loadPDF} fails with {@code the keystore does not contain the
 * given alias}.
 *
 * <p><b>Reason:</b> PDFBox always opens the keystore file as PKCS12, and so never reaches the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>It takes only RSA keys. The document's key is in the JVM's memory, as it is with a private
 *       key in software.
 *   <li>PDFBox encrypts with PKCS#1 v1.5, so a cluster in FIPS mode cannot open its PDFs. AWS may
 *       refuse OAEP with a label or with two different hashes.
 *   <li>Like PDFBox with a keystore, it refuses a PDF with a password, and cannot repair an
 *       encrypted one that has lost its {@code startxref}.
 *   <li>A wrong key, a wrong padding and a wrong length give one exception. But an envelope has no
 *       tag, so a sender who changes it can still learn whether the parser got past it.
 *   <li>A failure or refusal of the HSM gives that exception too, because AWS does not document
 *       what it throws for a wrong padding. It is logged with {@code System.Logger}, as one warning
 *       for the document.
 * </ul>
 */
public final class HsmPdfParser extends PDFParser {
  private static final System.Logger LOG = System.getLogger(HsmPdfParser.class.getName());
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int SEED_BYTES = 20;
  private static final int PERMISSION_BYTES = 4;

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
        byte[] content = open(recipientIn(envelopes));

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

  /** Reads all envelopes, and returns the certificate's entry in the first one that has any. */
  private RecipientInformation recipientIn(List<byte[]> envelopes)
      throws CMSException, GeneralSecurityException, IOException {
    var ours = new JcaX509CertificateHolder(certificate);
    List<RecipientInformation> found = new ArrayList<>();
    for (byte[] envelope : envelopes) {
      // If an envelope has the certificate twice, OAEP works in FIPS mode too.
      new CMSEnvelopedData(envelope)
          .getRecipientInfos().getRecipients().stream()
              .filter(each -> each.getRID() instanceof KeyTransRecipientId id && id.match(ours))
              .min(Comparator.comparing(each -> isPkcs1(each.getKeyEncryptionAlgorithm())))
              .ifPresent(found::add);
    }

    if (found.isEmpty()) {
      throw new IOException("The PDF is not encrypted for this certificate.");
    }
    return found.get(0);
  }

  /** Returns the seed and the permissions. No exception tells a wrong padding from other damage. */
  private byte[] open(RecipientInformation recipient) throws GeneralSecurityException, IOException {
    OAEPParameterSpec oaep = oaepOf(recipient.getKeyEncryptionAlgorithm());

    byte[] content;
    try {
      content = recipient.getContent(new DecryptingRecipient(oaep));
    } catch (CMSException | RuntimeException hidden) {
      content = new byte[0];
    }

    if (content.length != SEED_BYTES + PERMISSION_BYTES) {
      throw new IOException(
          "The PDF's envelope is damaged or for another key, or the HSM has failed: see the log.");
    }
    return content;
  }

  private static boolean isPkcs1(AlgorithmIdentifier transport) {
    return transport.getAlgorithm().equals(PKCSObjectIdentifiers.rsaEncryption);
  }

  /** Returns null for PKCS#1 v1.5. */
  private static OAEPParameterSpec oaepOf(AlgorithmIdentifier transport)
      throws GeneralSecurityException, IOException {
    if (isPkcs1(transport)) {
      return null;
    }
    if (!transport.getAlgorithm().equals(PKCSObjectIdentifiers.id_RSAES_OAEP)) {
      throw new GeneralSecurityException("The key was not encrypted with RSA.");
    }
    if (transport.getParameters() == null) {
      throw new GeneralSecurityException("The parameters of OAEP are missing.");
    }

    AlgorithmParameters parameters = AlgorithmParameters.getInstance("OAEP");
    parameters.init(transport.getParameters().toASN1Primitive().getEncoded());
    return parameters.getParameterSpec(OAEPParameterSpec.class);
  }

  private final class DecryptingRecipient extends JceKeyTransEnvelopedRecipient {
    private final OAEPParameterSpec oaep;

    DecryptingRecipient(OAEPParameterSpec oaep) {
      super(privateKey);
      this.oaep = oaep;
    }

    @Override
    protected Key extractSecretKey(
        AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
        throws CMSException {
      // A random key stands in, so that a wrong padding takes about as long as damaged content.
      int bits = DefaultSecretKeySizeProvider.INSTANCE.getKeySize(content);
      byte[] random = new byte[bits > 0 ? bits / Byte.SIZE : 16];
      RANDOM.nextBytes(random);

      byte[] key = decryptInHsm(encryptedKey);
      return helper.getJceKey(
          content, new GenericKey(content, fits(key.length, content, bits) ? key : random));
    }

    /**
     * An HSM may answer a wrong padding with random bytes of any length, and the JDK would pass a
     * key that its own cipher refuses on to the HSM.
     */
    private static boolean fits(int length, AlgorithmIdentifier content, int bits) {
      if (content.getAlgorithm().on(NISTObjectIdentifiers.aes)) {
        return Set.of(16, 24, 32).contains(length);
      }

      // RC2 has no fixed size.
      return bits > 0 ? length * Byte.SIZE == bits : length >= 5 && length <= 128;
    }

    /** Returns no bytes after a failure. */
    private byte[] decryptInHsm(byte[] encryptedKey) {
      // AWS's OAEPPadding stands for SHA-1, and each hash has a name of its own.
      String padding =
          oaep == null ? "PKCS1Padding" : "OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding";

      try {
        // This names no provider, so the JDK takes the one that has the key.
        Cipher rsa = Cipher.getInstance("RSA/ECB/" + padding);
        if (oaep == null) {
          rsa.init(Cipher.DECRYPT_MODE, privateKey);
        } else {
          rsa.init(Cipher.DECRYPT_MODE, privateKey, oaep);
        }
        return rsa.doFinal(withLeadingZeros(encryptedKey));
      } catch (BadPaddingException | IllegalBlockSizeException hidden) {
        return new byte[0];
      } catch (NoSuchAlgorithmException | NoSuchPaddingException e) {
        LOG.log(System.Logger.Level.DEBUG, "No provider has the hash of this PDF's key", e);
        return new byte[0];
      } catch (GeneralSecurityException | RuntimeException e) {
        LOG.log(System.Logger.Level.WARNING, "The HSM failed to decrypt a PDF's key", e);
        return new byte[0];
      }
    }

    /**
     * Some senders drop a ciphertext's leading zeros, which the JDK allows and the HSM does not.
     */
    private byte[] withLeadingZeros(byte[] value) {
      // Reading the modulus is a request to the cluster, and its keys have multiples of 32 bytes.
      if (value.length % 32 == 0 || !(privateKey instanceof RSAKey known)) {
        return value;
      }

      byte[] ciphertext =
          new byte[Math.max((known.getModulus().bitLength() + 7) / 8, value.length)];
      System.arraycopy(value, 0, ciphertext, ciphertext.length - value.length, value.length);
      return ciphertext;
    }
  }
}
