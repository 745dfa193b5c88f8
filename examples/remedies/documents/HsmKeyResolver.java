import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.interfaces.RSAKey;
import java.security.spec.MGF1ParameterSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.SecretKey;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.apache.xml.security.algorithms.JCEMapper;
import org.apache.xml.security.c14n.Canonicalizer;
import org.apache.xml.security.encryption.AbstractSerializer;
import org.apache.xml.security.encryption.EncryptedData;
import org.apache.xml.security.encryption.EncryptedKey;
import org.apache.xml.security.encryption.EncryptionMethod;
import org.apache.xml.security.encryption.XMLCipher;
import org.apache.xml.security.encryption.XMLCipherInput;
import org.apache.xml.security.encryption.XMLCipherUtil;
import org.apache.xml.security.encryption.XMLEncryptionException;
import org.apache.xml.security.exceptions.XMLSecurityException;
import org.apache.xml.security.utils.EncryptionConstants;
import org.apache.xml.security.utils.XMLUtils;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/**
 * Replaces Santuario's {@code XMLCipher.init} and {@code setKEK}. The HSM decrypts a document's
 * key, and the JVM decrypts the content, so that no key is left in the HSM.
 *
 * <pre>
 * XMLCipher cipher = XMLCipher.getInstance();
 * HsmKeyResolver.init(cipher, encryptedData, privateKey, provider);
 * cipher.doFinal(document, encryptedData);
 * </pre>
 *
 * <p><b>Symptom:</b> Each document leaves a session key in the HSM, and a large one fails with
 * {@code AES-GCM takes at most 16000 bytes}.
 *
 * <p><b>Reason:</b> Santuario unwraps each document's key into the HSM, decrypts the content there,
 * and never destroys the key.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>It takes only RSA keys, and reads only the {@code EncryptedKey}s in the data's {@code
 *       KeyInfo}, at most 64. It asks no other key resolver.
 *   <li>The document's key is in the JVM's memory, as it is with a private key in software.
 *   <li>AWS may refuse OAEP with a label or with two different hashes, such as {@code
 *       rsa-oaep-mgf1p} with SHA-256. Ask your senders for {@code rsa-oaep} with {@code
 *       mgf1sha256}. A cluster in FIPS mode refuses RSA 1.5.
 *   <li>Like Santuario, {@code init} accepts RSA 1.5 and CBC. All failures to decrypt give one
 *       exception, but a sender who changes a document still learns from success and from timing,
 *       and can use that to decrypt it. The sender also chooses the algorithms, so it is not enough
 *       that yours use better ones. If they all do, call {@link #initForOaepAndGcm} instead.
 *   <li>A failure or refusal of the HSM gives that exception too, because AWS does not document
 *       what it throws for a wrong padding. It is logged with {@code System.Logger}, as one warning
 *       for the document.
 * </ul>
 */
public final class HsmKeyResolver {
  private static final System.Logger LOG = System.getLogger(HsmKeyResolver.class.getName());
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Set<Integer> KEY_BYTES = Set.of(16, 24, 32);

  /** Each recipient can cost a call of the HSM and a pass over the content. */
  private static final int MAX_RECIPIENTS = 64;

  private final XMLCipher cipher;
  private final Element element;
  private final PrivateKey privateKey;
  private final Provider provider;
  private final EncryptedData data;
  private final String method;
  private Exception failureOfHsm;

  private HsmKeyResolver(
      XMLCipher cipher, Element element, PrivateKey privateKey, Provider provider)
      throws XMLEncryptionException {
    this.cipher = cipher;
    this.element = element;
    this.privateKey = privateKey;
    this.provider = provider;

    cipher.init(XMLCipher.DECRYPT_MODE, null);
    data = cipher.loadEncryptedData(element.getOwnerDocument(), element);
    method = data.getEncryptionMethod() == null ? "" : data.getEncryptionMethod().getAlgorithm();
    if (!"BlockEncryption".equals(JCEMapper.getAlgorithmClassFromURI(method))) {
      throw refusal("The EncryptedData names no cipher for content. Ask the sender for AES-GCM.");
    }
  }

  /**
   * Gives a cipher the key of one {@code EncryptedData}, so that {@code doFinal} decrypts it. For
   * data that are no XML, call {@link #decryptToByteArray} instead: this method takes them only
   * with AES-GCM, and only if their {@code Type} does not say XML.
   *
   * @throws XMLSecurityException if no key decrypts the data to XML. It is the same for a wrong
   *     key, a wrong padding, a wrong tag and a plaintext that is no XML.
   */
  public static void init(
      XMLCipher cipher, Element encryptedData, PrivateKey privateKey, Provider provider)
      throws XMLSecurityException {
    var resolver = new HsmKeyResolver(cipher, encryptedData, privateKey, provider);
    SecretKey key = resolver.findKey(resolver.recipients(), resolver.mustBeXml());
    cipher.init(XMLCipher.DECRYPT_MODE, key);
  }

  /** Does the same as {@link #init}, but refuses CBC, and never tries a key with RSA 1.5. */
  public static void initForOaepAndGcm(
      XMLCipher cipher, Element encryptedData, PrivateKey privateKey, Provider provider)
      throws XMLSecurityException {
    var resolver = new HsmKeyResolver(cipher, encryptedData, privateKey, provider);
    List<Recipient> withOaep =
        resolver.recipients().stream().filter(each -> each.oaep() != null).toList();
    if (withOaep.isEmpty() || !resolver.hasTag()) {
      throw refusal("The EncryptedData lacks OAEP or AES-GCM. Ask the sender for both.");
    }
    cipher.init(XMLCipher.DECRYPT_MODE, resolver.findKey(withOaep, resolver.mustBeXml()));
  }

  /**
   * Replaces {@code XMLCipher.decryptToByteArray}, for data that are no XML. CBC has no tag, so
   * damaged data, or data for another recipient, can give wrong bytes in place of an exception. Do
   * not show a sender what you find wrong with the bytes.
   *
   * <p>With CBC, the HSM's random answer to another recipient's RSA 1.5 fits the data about once in
   * 4,000. Nothing then tells which key is right, so the call fails. OAEP or AES-GCM avoids that.
   */
  public static byte[] decryptToByteArray(
      XMLCipher cipher, Element encryptedData, PrivateKey privateKey, Provider provider)
      throws XMLSecurityException {
    var resolver = new HsmKeyResolver(cipher, encryptedData, privateKey, provider);
    cipher.init(XMLCipher.DECRYPT_MODE, resolver.findKey(resolver.recipients(), false));
    return cipher.decryptToByteArray(encryptedData);
  }

  /**
   * With CBC, the data must be XML whatever their Type says. Otherwise a sender could remove the
   * Type, and tell a wrong padding here from a plaintext that {@code doFinal} cannot parse.
   */
  private boolean mustBeXml() {
    return EncryptionConstants.TYPE_ELEMENT.equals(data.getType())
        || EncryptionConstants.TYPE_CONTENT.equals(data.getType())
        || !hasTag();
  }

  /** An {@code EncryptedKey} that may be for the private key. {@code oaep} is null for RSA 1.5. */
  private record Recipient(byte[] ciphertext, OAEPParameterSpec oaep) {
    /** Puts last what a cluster may refuse, so that the HSM sees it only if no other key works. */
    int rank() {
      if (oaep == null) {
        return 2;
      }

      String mask = ((MGF1ParameterSpec) oaep.getMGFParameters()).getDigestAlgorithm();
      boolean hasLabel = ((PSource.PSpecified) oaep.getPSource()).getValue().length > 0;
      return mask.equals(oaep.getDigestAlgorithm()) && !hasLabel ? 0 : 1;
    }
  }

  /**
   * Tries each recipient's key on the content. An HSM may answer another recipient's RSA 1.5 with
   * random bytes in place of an error, and they can fit by chance.
   */
  private SecretKey findKey(List<Recipient> recipients, boolean needsXml)
      throws XMLSecurityException {
    Map<SecretKey, Integer> plaintextLengths = new LinkedHashMap<>();
    for (Recipient recipient : recipients) {
      SecretKey key = keyOf(recipient);

      // A random key stands in, so that a wrong padding takes about as long as damaged content.
      byte[] plaintext = decrypt(key == null ? randomKey() : key, needsXml);
      if (plaintext != null && key != null) {
        if (recipient.oaep() != null || hasTag()) {
          return key;
        }
        plaintextLengths.put(key, plaintext.length);
      }
    }

    // Raw RSA could show which key has a right padding. But a sender who lists one key twice would
    // then learn that too.
    List<SecretKey> fitting = new ArrayList<>(plaintextLengths.keySet());
    if (needsXml && !fitting.isEmpty()) {
      // Random bytes are XML only if they are very few.
      return Collections.max(fitting, Comparator.comparing(plaintextLengths::get));
    }
    if (fitting.size() > 1) {
      fitting.removeIf(key -> key.getEncoded().length != keyBytes());
    }
    if (fitting.size() == 1) {
      return fitting.get(0);
    }

    if (failureOfHsm != null) {
      LOG.log(System.Logger.Level.WARNING, "The HSM failed to decrypt an XML key", failureOfHsm);
    }
    throw refusal(
        "The EncryptedData is damaged or for another key, or the HSM has failed: see the log. For"
            + " data that are no XML, call HsmKeyResolver.decryptToByteArray.");
  }

  private List<Recipient> recipients() throws XMLEncryptionException {
    Element[] elements =
        XMLUtils.selectNodes(
            data.getKeyInfo() == null ? null : data.getKeyInfo().getElement().getFirstChild(),
            EncryptionConstants.EncryptionSpecNS,
            EncryptionConstants._TAG_ENCRYPTEDKEY);
    if (elements.length > MAX_RECIPIENTS) {
      throw refusal(
          "The EncryptedData has more than "
              + MAX_RECIPIENTS
              + " recipients. Ask the sender for fewer, or raise HsmKeyResolver.MAX_RECIPIENTS.");
    }

    List<Recipient> recipients = new ArrayList<>();
    for (Element each : elements) {
      try {
        recipients.add(recipientOf(cipher.loadEncryptedKey(each)));
      } catch (XMLEncryptionException | RuntimeException e) {
        LOG.log(System.Logger.Level.DEBUG, "This EncryptedKey cannot be for the private key", e);
      }
    }
    if (recipients.isEmpty()) {
      throw refusal("The data's KeyInfo has no EncryptedKey for RSA. Ask the sender to add one.");
    }
    recipients.sort(Comparator.comparingInt(Recipient::rank));
    return recipients;
  }

  private Recipient recipientOf(EncryptedKey encryptedKey) throws XMLEncryptionException {
    EncryptionMethod transport = encryptedKey.getEncryptionMethod();
    OAEPParameterSpec oaep =
        XMLCipherUtil.constructOAEPParameters(
            transport.getAlgorithm(),
            transport.getDigestAlgorithm(),
            transport.getMGFAlgorithm(),
            transport.getOAEPparams());
    if (oaep == null && !XMLCipher.RSA_v1dot5.equals(transport.getAlgorithm())) {
      throw refusal("The key was not encrypted with RSA.");
    }

    return new Recipient(new XMLCipherInput(encryptedKey).getBytes(), oaep);
  }

  /** Returns null unless the HSM answers with bytes that the content's cipher takes as a key. */
  private SecretKey keyOf(Recipient recipient) {
    byte[] key = decryptInHsm(recipient);

    // The JDK would pass a key that its own cipher refuses on to the HSM.
    boolean fits =
        XMLCipher.TRIPLEDES.equals(method) ? key.length == 24 : KEY_BYTES.contains(key.length);
    return fits ? new SecretKeySpec(key, JCEMapper.getJCEKeyAlgorithmFromURI(method)) : null;
  }

  /** Returns no bytes after a failure. */
  private byte[] decryptInHsm(Recipient recipient) {
    OAEPParameterSpec oaep = recipient.oaep();
    // AWS's OAEPPadding stands for SHA-1, and each hash has a name of its own.
    String padding =
        oaep == null ? "PKCS1Padding" : "OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding";

    try {
      Cipher rsa = Cipher.getInstance("RSA/ECB/" + padding, provider);
      if (oaep == null) {
        rsa.init(Cipher.DECRYPT_MODE, privateKey);
      } else {
        rsa.init(Cipher.DECRYPT_MODE, privateKey, oaep);
      }
      return rsa.doFinal(withLeadingZeros(recipient.ciphertext()));
    } catch (BadPaddingException | IllegalBlockSizeException hidden) {
      return new byte[0];
    } catch (NoSuchAlgorithmException | NoSuchPaddingException e) {
      LOG.log(System.Logger.Level.DEBUG, "The provider lacks the hash of this EncryptedKey", e);
      return new byte[0];
    } catch (GeneralSecurityException | RuntimeException e) {
      // An outage, or a padding that the cluster refuses. Another recipient's key may still work.
      failureOfHsm = failureOfHsm == null ? e : failureOfHsm;
      return new byte[0];
    }
  }

  /** Some senders drop a ciphertext's leading zeros, which the JDK allows and the HSM does not. */
  private byte[] withLeadingZeros(byte[] value) {
    // Reading the modulus is a request to the cluster, and its keys have multiples of 32 bytes.
    if (value.length % 32 == 0 || !(privateKey instanceof RSAKey known)) {
      return value;
    }

    byte[] ciphertext = new byte[Math.max((known.getModulus().bitLength() + 7) / 8, value.length)];
    System.arraycopy(value, 0, ciphertext, ciphertext.length - value.length, value.length);
    return ciphertext;
  }

  /** Returns null unless the key fits the content. */
  private byte[] decrypt(SecretKey key, boolean needsXml) throws XMLSecurityException {
    var parser = new QuietParser();
    try {
      cipher.init(XMLCipher.DECRYPT_MODE, key);
      byte[] plaintext = cipher.decryptToByteArray(element);
      if (needsXml) {
        parser.deserialize(plaintext, element.getParentNode());
      }
      return plaintext;
    } catch (XMLEncryptionException | IOException | RuntimeException hidden) {
      return null;
    } finally {
      cipher.init(XMLCipher.DECRYPT_MODE, null);
    }
  }

  private SecretKey randomKey() {
    byte[] key = new byte[keyBytes()];
    RANDOM.nextBytes(key);
    return new SecretKeySpec(key, JCEMapper.getJCEKeyAlgorithmFromURI(method));
  }

  private int keyBytes() {
    return JCEMapper.getKeyLengthFromURI(method) / Byte.SIZE;
  }

  private boolean hasTag() {
    return method.endsWith("-gcm");
  }

  private static XMLEncryptionException refusal(String message) {
    return new XMLEncryptionException("empty", message);
  }

  /** Fails where {@code doFinal} would, but prints no plaintext and changes no document. */
  private static final class QuietParser extends AbstractSerializer {
    QuietParser() throws XMLSecurityException {
      super(Canonicalizer.ALGO_ID_C14N_PHYSICAL, true);
    }

    @Override
    public Node deserialize(byte[] plaintext, Node parent)
        throws XMLEncryptionException, IOException {
      Document parsed;
      try {
        // The context puts an element around the plaintext, which therefore can have no DOCTYPE.
        DocumentBuilder builder = DocumentBuilderFactory.newNSInstance().newDocumentBuilder();
        builder.setErrorHandler(new DefaultHandler());
        parsed = builder.parse(new ByteArrayInputStream(createContext(plaintext, parent)));
      } catch (ParserConfigurationException | SAXException e) {
        throw new XMLEncryptionException(e);
      }

      // In place of the root, the DOM refuses text and a second element.
      if (parent instanceof Document) {
        Node around = parsed.removeChild(parsed.getDocumentElement());
        while (around.hasChildNodes()) {
          parsed.appendChild(around.getFirstChild());
        }
      }
      return parsed;
    }
  }
}
