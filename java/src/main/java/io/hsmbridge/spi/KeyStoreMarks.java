package io.hsmbridge.spi;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PKCS12Attribute;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;

/**
 * The marks on the entries that hsmbridge writes into a keystore file. The mark of a key entry is
 * in clear; that of a certificate is encrypted with it, if the file has a password.
 */
final class KeyStoreMarks {

  /** The X.520 attribute "description". */
  private static final String DESCRIPTION = "2.5.4.13";

  /** The words are part of the file's format. */
  private static final String PLACEHOLDER = "hsmbridge: stands in for the key %s in the HSM";

  /** Follows the mark of a placeholder, unless that is a working key of version 0.8.0 or before. */
  private static final String CANNOT_SIGN = ", and cannot sign";

  private static final String CERTIFICATE = "hsmbridge: a certificate of a CloudHSM keystore";
  private static final String SALT = "hsmbridge:";
  private static final Pattern PLACEHOLDERS = Pattern.compile(PLACEHOLDER.formatted("([0-9a-f]+)"));
  private static final Pattern OUTDATED = Pattern.compile(PLACEHOLDERS + "(?!" + CANNOT_SIGN + ")");

  /** The end of a file as the JDK writes it: a MAC with SHA-256, its salt and its iterations. */
  private static final Pattern MAC_DATA =
      Pattern.compile(
          "(?s)\\x30.\\x30\\x31\\x30\\x0d\\x06\\x09\\x60\\x86\\x48\\x01\\x65\\x03\\x04\\x02\\x01\\x05\\x00"
              + "\\x04\\x20(.{32})\\x04\\x14(.{20})\\x02[\\x01-\\x03](.{1,3})\\z");

  private KeyStoreMarks() {}

  /**
   * Gives a file without placeholders a mark in clear. That is the start of the MAC's salt, which
   * the JDK does not let a caller choose. A file with another kind of MAC, or none, stays as it is.
   */
  static byte[] inClear(byte[] content, char[] password) throws GeneralSecurityException {
    String raw = new String(content, StandardCharsets.ISO_8859_1);
    Matcher macData = MAC_DATA.matcher(raw);
    if (PLACEHOLDERS.matcher(raw).find() || !macData.find()) {
      return content;
    }

    byte[] salt = bytes(SALT + macData.group(2).substring(SALT.length()));
    Mac mac = Mac.getInstance("HmacPBESHA256");
    SecretKeyFactory keys = SecretKeyFactory.getInstance("PBE", mac.getProvider());
    mac.init(
        keys.generateSecret(new PBEKeySpec(password == null ? new char[0] : password)),
        new PBEParameterSpec(salt, new BigInteger(bytes(macData.group(3))).intValue()));

    // RFC 7292, section 4: the MAC covers the octets in PFX, after its version, in ContentInfo,
    // after its type.
    int contentInfo = valueAt(content, 0) + 3;
    int octets = valueAt(content, valueAt(content, valueAt(content, contentInfo) + 11));
    mac.update(content, octets, macData.start() - octets);
    return ByteBuffer.wrap(content.clone())
        .put(macData.start(1), mac.doFinal())
        .put(macData.start(2), salt)
        .array();
  }

  /** Returns where the value begins of the DER element at a position. */
  private static int valueAt(byte[] der, int position) {
    int length = der[position + 1];
    return position + 2 + (length < 0 ? length & 0x7f : 0);
  }

  private static byte[] bytes(String raw) {
    return raw.getBytes(StandardCharsets.ISO_8859_1);
  }

  static Set<KeyStore.Entry.Attribute> forPlaceholder(String name) {
    return Set.of(new PKCS12Attribute(DESCRIPTION, PLACEHOLDER.formatted(name) + CANNOT_SIGN));
  }

  static Set<KeyStore.Entry.Attribute> forCertificate() {
    return Set.of(new PKCS12Attribute(DESCRIPTION, CERTIFICATE));
  }

  /** Returns the names that the placeholders of a file were written with. */
  static Set<String> placeholders(byte[] content) {
    return names(PLACEHOLDERS, content);
  }

  /** Returns the names of those placeholders that can sign. */
  static Set<String> outdatedPlaceholders(byte[] content) {
    return names(OUTDATED, content);
  }

  private static Set<String> names(Pattern marks, byte[] content) {
    return marks
        .matcher(new String(content, StandardCharsets.ISO_8859_1))
        .results()
        .map(mark -> mark.group(1))
        .collect(Collectors.toSet());
  }

  /** Returns the name in the mark of a key entry; empty if it has none, or cannot be read. */
  static Optional<String> writtenName(KeyStore file, String name, char[] password) {
    try {
      return file.getEntry(name, new KeyStore.PasswordProtection(password)).getAttributes().stream()
          .flatMap(attribute -> PLACEHOLDERS.matcher(attribute.getValue()).results())
          .map(mark -> mark.group(1))
          .findFirst();
    } catch (GeneralSecurityException | RuntimeException e) { // as for a key without a chain
      return Optional.empty();
    }
  }

  /** See {@link KeyStoreFile#hasMarks}. */
  static boolean areIn(byte[] content, char[] password) {
    String raw = new String(content, StandardCharsets.ISO_8859_1);
    if (!raw.startsWith("\u0030")) { // no DER sequence
      return false;
    }
    if (raw.contains(CERTIFICATE)
        || PLACEHOLDERS.matcher(raw).find()
        || MAC_DATA.matcher(raw).results().anyMatch(mac -> mac.group(2).startsWith(SALT))) {
      return true;
    }

    // Certificates may be in clear, and JDK 17 takes the empty password where it is given none.
    return Stream.of(password, null, new char[0])
        .anyMatch(candidate -> hasOwnEntry(content, candidate));
  }

  private static boolean hasOwnEntry(byte[] content, char[] password) {
    try {
      KeyStore file = JdkPkcs12.open(content, password);
      for (String name : Collections.list(file.aliases())) {
        if (isOwn(file, name, password)) {
          return true;
        }
      }
      return false;
    } catch (IOException | GeneralSecurityException e) {
      return false;
    }
  }

  /** keytool drops the mark of a key entry when it changes the password or the chain. */
  private static boolean isOwn(KeyStore file, String name, char[] password)
      throws GeneralSecurityException {
    if (file.getCertificate(name) instanceof X509Certificate certificate
        && isOwnName(name, certificate)) {
      return true;
    }
    if (file.isCertificateEntry(name)) {
      return file.getEntry(name, null).getAttributes().containsAll(forCertificate());
    }

    try {
      return !KeyStoreFile.decode(name).equals(name)
          && KeyStorePlaceholder.isOne(file.getKey(name, password));
    } catch (UnrecoverableKeyException e) {
      return false;
    }
  }

  /**
   * Recognises an entry without a mark by its name. A year, a serial number or a thumbprint is
   * hexadecimal too, but spells neither a part of the subject nor a long word.
   */
  private static boolean isOwnName(String name, X509Certificate certificate) {
    String alias = KeyStoreFile.decode(name).toLowerCase(Locale.ROOT);
    if (alias.equals(name) || alias.length() < 3) {
      return false;
    }
    String subject = certificate.getSubjectX500Principal().getName().toLowerCase(Locale.ROOT);
    return subject.contains(alias) || alias.matches("[a-z][\\w .-]{5,}") && !name.matches("\\d+");
  }
}
