package io.hsmbridge.spi;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PKCS12Attribute;
import java.security.SecureRandom;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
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
  private static final String EMPTY = "hsmbridge: no entries ";
  private static final Pattern PLACEHOLDERS = Pattern.compile(PLACEHOLDER.formatted("([0-9a-f]+)"));
  private static final Pattern OUTDATED = Pattern.compile(PLACEHOLDERS + "(?!" + CANNOT_SIGN + ")");

  /** DER of a file without entries, in hexadecimal, around its MAC and 38 bytes of salt. */
  private static final String EMPTY_FILE =
      "3077020103301106092a864886f70d010701a00404023000"
          + "305f3031300d060960864801650304020105000420%s0426%s02022710";

  private static final int EMPTY_FILE_ITERATIONS = 0x2710;

  private KeyStoreMarks() {}

  /**
   * Returns a file without entries, such as that of a keystore with only secret keys. Its mark is
   * the start of the MAC's salt, which the JDK does not let a caller choose.
   */
  static byte[] emptyFile(char[] password) throws GeneralSecurityException {
    HexFormat hex = HexFormat.of();
    byte[] random = new byte[16];
    new SecureRandom().nextBytes(random);
    byte[] salt =
        ByteBuffer.allocate(38).put(EMPTY.getBytes(StandardCharsets.US_ASCII)).put(random).array();

    Mac mac = Mac.getInstance("HmacPBESHA256");
    SecretKeyFactory keys = SecretKeyFactory.getInstance("PBE", mac.getProvider());
    mac.init(
        keys.generateSecret(new PBEKeySpec(password)),
        new PBEParameterSpec(salt, EMPTY_FILE_ITERATIONS));
    byte[] digest = mac.doFinal(hex.parseHex("3000"));
    return hex.parseHex(EMPTY_FILE.formatted(hex.formatHex(digest), hex.formatHex(salt)));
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
    if (raw.contains(CERTIFICATE) || raw.contains(EMPTY) || PLACEHOLDERS.matcher(raw).find()) {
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
