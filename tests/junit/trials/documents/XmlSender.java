import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;
import org.w3c.dom.Document;
import org.w3c.dom.Element;

/** Writes XML Encryption by hand, with the JDK's ciphers, and so without Santuario or WSS4J. */
final class XmlSender {
  static final String ENC = "http://www.w3.org/2001/04/xmlenc#";
  static final String ENC11 = "http://www.w3.org/2009/xmlenc11#";
  static final String DSIG = "http://www.w3.org/2000/09/xmldsig#";

  /** A way to encrypt the key: its {@code EncryptionMethod}, and what that means for the JDK. */
  record Transport(String algorithm, String children, OAEPParameterSpec oaep) {}

  static final Transport RSA_15 = new Transport(ENC + "rsa-1_5", "", null);
  static final Transport OAEP_SHA1 = new Transport(ENC + "rsa-oaep-mgf1p", "", oaep(1, 1));
  static final Transport TWO_HASHES =
      new Transport(ENC + "rsa-oaep-mgf1p", digest(256), oaep(256, 1));
  static final Transport LABEL =
      new Transport(
          ENC + "rsa-oaep-mgf1p", "<e:OAEPparams>Bw==</e:OAEPparams>", oaep(1, 1, (byte) 7));
  static final List<Transport> OAEP_WITH_ONE_HASH =
      List.of(OAEP_SHA1, new Transport(ENC11 + "rsa-oaep", "", oaep(1, 1)), sha(256), sha(512));

  static final List<String> CONTENT_METHODS =
      List.of(
          ENC11 + "aes128-gcm",
          ENC11 + "aes256-gcm",
          ENC + "aes128-cbc",
          ENC + "aes256-cbc",
          ENC + "tripledes-cbc");

  private final String method;
  private final SecretKeySpec key;

  XmlSender(String method) {
    this.method = method;
    key =
        method.contains("tripledes")
            ? new SecretKeySpec(random(24), "DESede")
            : new SecretKeySpec(random(method.contains("aes128") ? 16 : 32), "AES");
  }

  /** Returns an {@code EncryptedKey}, with {@code keyInfo} before its value. */
  String encryptedKey(Transport transport, PublicKey recipient, String keyInfo) throws Exception {
    return encryptedKey(transport, wrap(transport, recipient, key.getEncoded()), keyInfo);
  }

  /** Returns an {@code EncryptedKey} whose value has lost a leading zero. */
  String shortEncryptedKey(PublicKey recipient, String keyInfo) throws Exception {
    byte[] value;
    do {
      value = wrap(OAEP_SHA1, recipient, key.getEncoded());
    } while (value[0] != 0);
    return encryptedKey(OAEP_SHA1, Arrays.copyOfRange(value, 1, value.length), keyInfo);
  }

  static byte[] wrap(Transport transport, PublicKey recipient, byte[] key) throws Exception {
    String padding = transport.oaep() == null ? "PKCS1Padding" : "OAEPPadding";
    Cipher rsa = Cipher.getInstance("RSA/ECB/" + padding, "SunJCE");
    rsa.init(Cipher.ENCRYPT_MODE, recipient, transport.oaep());
    return rsa.doFinal(key);
  }

  static String encryptedKey(Transport transport, byte[] value, String keyInfo) {
    return """
    <e:EncryptedKey xmlns:e="%s" xmlns:ds="%s">
      <e:EncryptionMethod Algorithm="%s">%s</e:EncryptionMethod>%s%s
      <e:ReferenceList><e:DataReference URI="#data"/></e:ReferenceList>
    </e:EncryptedKey>\
    """
        .formatted(
            ENC, DSIG, transport.algorithm(), transport.children(), keyInfo, cipherData(value));
  }

  /** Returns an {@code EncryptedData}, with {@code keyInfo} before its value. */
  String encryptedData(String item, String keyInfo) throws Exception {
    return encryptedData(("<item>" + item + "</item>").getBytes(StandardCharsets.UTF_8), keyInfo);
  }

  private String encryptedData(byte[] plaintext, String keyInfo) throws Exception {
    boolean isGcm = method.endsWith("gcm");
    String mode = isGcm ? "/GCM/NoPadding" : "/CBC/PKCS5Padding";
    Cipher cipher = Cipher.getInstance(key.getAlgorithm() + mode, "SunJCE");
    byte[] iv = random(isGcm ? 12 : cipher.getBlockSize());
    cipher.init(
        Cipher.ENCRYPT_MODE, key, isGcm ? new GCMParameterSpec(128, iv) : new IvParameterSpec(iv));
    byte[] content = cipher.doFinal(plaintext);
    byte[] value = ByteBuffer.allocate(iv.length + content.length).put(iv).put(content).array();

    return """
    <e:EncryptedData xmlns:e="%s" xmlns:ds="%s" Id="data" Type="%sContent">
      <e:EncryptionMethod Algorithm="%s"/>%s%s
    </e:EncryptedData>\
    """
        .formatted(ENC, DSIG, ENC, method, keyInfo, cipherData(value));
  }

  Document order(String item, String encryptedKeys) throws Exception {
    String keyInfo = "<ds:KeyInfo>" + encryptedKeys + "</ds:KeyInfo>";
    return Xml.parse("<order>" + encryptedData(item, keyInfo) + "</order>");
  }

  Document order(byte[] plaintext, String encryptedKeys) throws Exception {
    String keyInfo = "<ds:KeyInfo>" + encryptedKeys + "</ds:KeyInfo>";
    return Xml.parse("<order>" + encryptedData(plaintext, keyInfo) + "</order>");
  }

  /** Returns another key of the right length. With CBC, it makes the last block a whole padding. */
  byte[] wrongKeyThatFits(Document order) throws Exception {
    byte[] value = Base64.getDecoder().decode(contentOf(order).getTextContent());
    Cipher cipher = Cipher.getInstance(key.getAlgorithm() + "/CBC/NoPadding", "SunJCE");
    int block = cipher.getBlockSize();
    while (true) {
      byte[] wrong = random(key.getEncoded().length);
      if (method.endsWith("gcm")) {
        return wrong;
      }

      var iv = new IvParameterSpec(value, value.length - 2 * block, block);
      cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(wrong, key.getAlgorithm()), iv);
      if (cipher.doFinal(value, value.length - block, block)[block - 1] == block) {
        return wrong;
      }
    }
  }

  /** Makes the padding of CBC longer than a block. With GCM, the tag then does not match. */
  Document withWrongPadding(Document order) {
    byte[] value = Base64.getDecoder().decode(contentOf(order).getTextContent());
    value[value.length - 1 - (method.contains("tripledes") ? 8 : 16)] ^= 0x40;
    contentOf(order).setTextContent(Base64.getEncoder().encodeToString(value));
    return order;
  }

  private static Element contentOf(Document order) {
    var values = order.getElementsByTagNameNS(ENC, "CipherValue");
    return (Element) values.item(values.getLength() - 1);
  }

  static Element encryptedDataOf(Document document) {
    return (Element) document.getElementsByTagNameNS(ENC, "EncryptedData").item(0);
  }

  /** Changes the last bit of a {@code CipherValue}: the key has the index 0, the content 1. */
  static Document damaged(Document document, int index) {
    var value = document.getElementsByTagNameNS(ENC, "CipherValue").item(index);
    byte[] bytes = Base64.getDecoder().decode(value.getTextContent());
    bytes[bytes.length - 1] ^= 1;
    value.setTextContent(Base64.getEncoder().encodeToString(bytes));
    return document;
  }

  private static Transport sha(int bits) {
    String mgf = "<MGF xmlns='%s' Algorithm='%smgf1sha%d'/>".formatted(ENC11, ENC11, bits);
    return new Transport(ENC11 + "rsa-oaep", digest(bits) + mgf, oaep(bits, bits));
  }

  private static String digest(int bits) {
    return "<ds:DigestMethod Algorithm='" + ENC + "sha" + bits + "'/>";
  }

  private static OAEPParameterSpec oaep(int hash, int mgfHash, byte... label) {
    var mgf = new MGF1ParameterSpec("SHA-" + mgfHash);
    return new OAEPParameterSpec("SHA-" + hash, "MGF1", mgf, new PSource.PSpecified(label));
  }

  private static String cipherData(byte[] value) {
    String text = Base64.getEncoder().encodeToString(value);
    return "<e:CipherData><e:CipherValue>" + text + "</e:CipherValue></e:CipherData>";
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }
}
