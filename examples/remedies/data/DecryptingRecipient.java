import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.interfaces.RSAKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.OAEPParameterSpec;
import org.bouncycastle.asn1.cms.CMSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSAlgorithm;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.jcajce.EnvelopedDataHelper;
import org.bouncycastle.cms.jcajce.JceKeyTransAuthEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.operator.DefaultSecretKeySizeProvider;
import org.bouncycastle.operator.GenericKey;

/**
 * Replaces BouncyCastle's {@code JceKeyTransEnvelopedRecipient} for an RSA key of the HSM. The HSM
 * only decrypts the key of each message, so it keeps nothing. It reads streams too, and what
 * OpenSSL has encrypted. Your settings for the allowed ciphers, the tag's size and the key's size
 * still apply. Threads can share a recipient.
 *
 * <pre>{@code
 * Recipient recipient = new DecryptingRecipient(key).setProvider(new BouncyCastleProvider());
 * }</pre>
 *
 * <p><b>Symptom:</b> The HSM fills up with session keys. AES-GCM may fail with AWS, and above
 * 16,000 bytes it fails with {@code unable to parse internal stream: Error finalising cipher}.
 *
 * <p><b>Reason:</b> BouncyCastle unwraps the key of each message into the HSM, and never destroys
 * it. The HSM must then decrypt the content too. For AES-GCM, BouncyCastle asks it for a cipher and
 * {@code AlgorithmParameters} by an object identifier, which AWS does not list.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The private key needs {@code decrypt=true}. The key of a message is in the JVM's memory.
 *   <li>It refuses CloudHSM as the content's provider, and {@code setAlgorithmMapping}. For
 *       AES-GCM, set BouncyCastle's provider: with none, the JDK may still ask CloudHSM for the
 *       parameters.
 *   <li>It takes OAEP, and PKCS#1 v1.5 outside FIPS mode. AWS may refuse OAEP with two hashes or
 *       with a label.
 *   <li>With PKCS#1 v1.5, a wrong padding gives a wrong key and no exception, so that it looks like
 *       damaged content. CBC may then return garbage. The cipher's key must have a fixed size,
 *       which rules out RC2 and RC4.
 *   <li>It cannot hide all of a wrong padding: not the time that the HSM takes, nor that each JVM
 *       has other wrong keys. An unchecked exception of the HSM counts as an outage, and becomes
 *       the cause of a {@code CMSException}. So prefer OAEP.
 *   <li>CBC does not notice changed content, and a sender who learns of its errors can decrypt it,
 *       as with a key in software. Allow only GCM with {@code setAllowedContentAlgorithms}, or do
 *       not tell the sender whether a message has opened.
 *   <li>It needs BouncyCastle 1.87 or newer.
 * </ul>
 */
public final class DecryptingRecipient extends JceKeyTransEnvelopedRecipient {
  /** Keeps a sender from computing the wrong key that stands in for a damaged one. */
  private static final byte[] SECRET = new byte[32];

  static {
    new SecureRandom().nextBytes(SECRET);
  }

  /** Reading a modulus is a request to the cluster. */
  private static final Map<PrivateKey, BigInteger> MODULI =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final PrivateKey key;

  public DecryptingRecipient(PrivateKey key) {
    super(key);
    this.key = key;
  }

  @Override
  protected Key extractSecretKey(
      AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
      throws CMSException {
    checkSettings(contentHelper, extraMappings);
    checkContentAlgorithm(content);
    byte[] bytes = decrypt(key, transport, content, encryptedKey);
    return contentKey(helper, validateKeySize, content, bytes);
  }

  /** Replaces {@code JceKeyTransAuthEnvelopedRecipient} in the same way. */
  public static final class AuthEnveloped extends JceKeyTransAuthEnvelopedRecipient {
    private final PrivateKey key;

    public AuthEnveloped(PrivateKey key) {
      super(key);
      this.key = key;
    }

    @Override
    protected Key extractSecretKey(
        AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encryptedKey)
        throws CMSException {
      checkSettings(contentHelper, extraMappings);
      checkContentAlgorithm(content);
      byte[] bytes = decrypt(key, transport, content, encryptedKey);
      return contentKey(helper, validateKeySize, content, bytes);
    }
  }

  private static void checkSettings(EnvelopedDataHelper contentHelper, Map<?, ?> mappings)
      throws CMSException {
    // The helper does not tell its provider. This shows the one that was set, or else the first.
    var provider = contentHelper.createKeyGenerator(CMSAlgorithm.AES256_CBC).getProvider();
    if (provider.getName().equals("CloudHSM")) {
      throw new IllegalStateException(
          "CloudHSM must not get the content. Pass BouncyCastle's provider to setProvider");
    }
    if (!mappings.isEmpty()) {
      throw new IllegalStateException(
          "This recipient chooses the RSA cipher itself. Do not call setAlgorithmMapping");
    }
  }

  private static Key contentKey(
      EnvelopedDataHelper helper, boolean checksSize, AlgorithmIdentifier content, byte[] bytes)
      throws CMSException {
    Key contentKey = helper.getJceKey(content, new GenericKey(content, bytes));
    if (checksSize) {
      helper.keySizeCheck(content, contentKey);
    }
    return contentKey;
  }

  private static byte[] decrypt(
      PrivateKey key, AlgorithmIdentifier transport, AlgorithmIdentifier content, byte[] encrypted)
      throws CMSException {
    try {
      byte[] ciphertext = withLeadingZeros(key, encrypted);
      return PKCSObjectIdentifiers.rsaEncryption.equals(transport.getAlgorithm())
          ? decryptPkcs1(key, keyBytesOf(content), ciphertext)
          : decryptOaep(key, transport, ciphertext);
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      // An outage is an unchecked exception, and so is the HSM's refusal of the sender's algorithm.
      throw new CMSException("Cannot decrypt the key of the message", e);
    }
  }

  /** Some senders drop a ciphertext's leading zeros. BouncyCastle allows that, and the HSM not. */
  private static byte[] withLeadingZeros(PrivateKey key, byte[] value) throws InvalidKeyException {
    byte[] ciphertext = new byte[Math.max((modulusOf(key).bitLength() + 7) / 8, value.length)];
    System.arraycopy(value, 0, ciphertext, ciphertext.length - value.length, value.length);
    return ciphertext;
  }

  private static BigInteger modulusOf(PrivateKey key) throws InvalidKeyException {
    if (!(key instanceof RSAKey rsa)) {
      throw new InvalidKeyException("The private key is no RSA key");
    }
    return MODULI.computeIfAbsent(key, unused -> rsa.getModulus());
  }

  /** A sender who can tell a wrong padding from a wrong key can decrypt any message: RFC 3218. */
  private static byte[] decryptPkcs1(PrivateKey key, int length, byte[] encrypted)
      throws GeneralSecurityException {
    // Not a random key, which the sender would notice by sending one message twice.
    MessageDigest hash = MessageDigest.getInstance("SHA-512");
    hash.update(SECRET);
    hash.update(modulusOf(key).toByteArray());
    hash.update((byte) length);
    byte[] wrongKey = Arrays.copyOf(hash.digest(encrypted), length);

    Cipher cipher = Cipher.getInstance("RSA/ECB/PKCS1Padding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, key);
    try {
      byte[] bytes = cipher.doFinal(encrypted);
      return bytes.length == length ? bytes : wrongKey;
    } catch (BadPaddingException | IllegalBlockSizeException damaged) {
      return wrongKey;
    }
  }

  private static int keyBytesOf(AlgorithmIdentifier content) throws NoSuchAlgorithmException {
    boolean isDerived = CMSObjectIdentifiers.id_alg_cek_hkdf_sha256.equals(content.getAlgorithm());
    var cipher = isDerived ? AlgorithmIdentifier.getInstance(content.getParameters()) : content;
    int bits = DefaultSecretKeySizeProvider.INSTANCE.getKeySize(cipher);
    if (bits <= 0) {
      throw new NoSuchAlgorithmException(
          "PKCS#1 v1.5 needs a cipher with a known key size. Have the sender use AES or OAEP");
    }
    return bits / Byte.SIZE;
  }

  private static byte[] decryptOaep(PrivateKey key, AlgorithmIdentifier transport, byte[] encrypted)
      throws GeneralSecurityException, IOException {
    if (!PKCSObjectIdentifiers.id_RSAES_OAEP.equals(transport.getAlgorithm())
        || transport.getParameters() == null) {
      throw new NoSuchAlgorithmException("Neither PKCS#1 v1.5 nor OAEP with parameters");
    }

    AlgorithmParameters oaep = AlgorithmParameters.getInstance("OAEP");
    oaep.init(transport.getParameters().toASN1Primitive().getEncoded());
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM");
    cipher.init(Cipher.DECRYPT_MODE, key, oaep.getParameterSpec(OAEPParameterSpec.class));
    byte[] bytes = cipher.doFinal(encrypted);
    if (bytes.length == 0) {
      throw new InvalidKeyException("The key is empty");
    }
    return bytes;
  }
}
