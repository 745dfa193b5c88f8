package io.hsmbridge.spi;

import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.UnrecoverableKeyException;
import java.util.Base64;
import javax.crypto.SecretKeyFactory;

/**
 * The JDK's PKCS#12 keystore, whichever providers come before the JDK's.
 *
 * <p>Behind BouncyCastle it gets PBES2 wrong (github.com/bcgit/bc-java/issues/958). BouncyCastle's
 * keystore then reads such files, but does not write any: it uses RC2, and the JDK overlooks the
 * certificates of its older versions.
 */
final class JdkPkcs12 {

  /** The encryption that works behind BouncyCastle too. */
  private static final String LEGACY_ENCRYPTION = "PBEWithSHA1AndDESede";

  /**
   * An empty file with that encryption and the password "template". The JDK keeps the encryption
   * that it has read.
   */
  private static final String TEMPLATE =
      "MIGiAgEDMFoGCSqGSIb3DQEHAaBNBEswSTBHBgkqhkiG9w0BBwagOjA4AgEAMDMGCSqGSIb3DQEHATAcBgoqhkiG9w0BDAEDMA4E"
          + "CAAAAAAAAAAAAgInEIAIo68GlEGS+GswQTAxMA0GCWCGSAFlAwQCAQUABCAuDdnCxjn9xOiVYN+ao30iVhtBwSQb3kFgksPPQrB2"
          + "WwQIAAAAAAAAAAACAicQ";

  /**
   * A file without encryption and MAC, with one certificate named "t". JDK 17 writes such a file
   * only if it has read one; otherwise it takes null for the empty password.
   */
  private static final String UNPROTECTED_TEMPLATE =
      "MIIBVQIBAzCCAU4GCSqGSIb3DQEHAaCCAT8EggE7MIIBNzCCATMGCSqGSIb3DQEHAaCCASQEggEgMIIBHDCCARgGCyqGSIb3DQEM"
          + "CgEDoIHbMIHYBgoqhkiG9w0BCRYBoIHJBIHGMIHDMHegAwIBAgIBATAFBgMrZXAwDDEKMAgGA1UEAwwBdDAeFw0wMDAxMDEwMDAw"
          + "MDBaFw0wMDAxMDEwMDAwMDBaMAwxCjAIBgNVBAMMAXQwKjAFBgMrZXADIQBlEZbqfP/dUskcjZFagUYLTSrbEG+HRPIB7XtjpZVk"
          + "7jAFBgMrZXADQQAFywsrjS+9REkJqsnNwcFYZzlzxle9vXU60BHsiTP36eyLBQ0GVg2JGZXZaOreENgMr4SrkwNipdhtDAc7mgUM"
          + "MSswEQYJKoZIhvcNAQkUMQQeAgB0MBYGDGCGSAGG+WatynsBATEGBgRVHSUA";

  private JdkPkcs12() {}

  /** Returns a keystore without entries, whose file will open with any password. */
  static KeyStore unprotected() throws GeneralSecurityException, IOException {
    KeyStore file = load(jdk(), Base64.getDecoder().decode(UNPROTECTED_TEMPLATE), null);
    file.deleteEntry("t");
    return file;
  }

  /** Returns a keystore without entries. */
  static KeyStore empty() throws GeneralSecurityException, IOException {
    return load(
        jdk(), hasPbes2() ? null : Base64.getDecoder().decode(TEMPLATE), "template".toCharArray());
  }

  /** Returns the protection for a key entry. */
  static KeyStore.PasswordProtection protection(char[] password) {
    return hasPbes2()
        ? new KeyStore.PasswordProtection(password)
        : new KeyStore.PasswordProtection(password, LEGACY_ENCRYPTION, null);
  }

  /** Returns the keystore in a file; only one of {@link #jdk} may be stored again. */
  static KeyStore open(byte[] content, char[] password) throws IOException {
    String foreign = foreignFormat(content);
    if (foreign != null) {
      String message =
          "A CloudHSM keystore is a PKCS#12 file, but this is "
              + foreign
              + ". Name another file; `hsmbridge import FILE` moves the keys of a JKS, JCEKS, PKCS#12 or PEM file into"
              + " the HSM.";
      if (foreign.endsWith("keystore")) {
        throw Refusal.ofThisProvider(foreign, new IOException(message));
      }
      throw Refusal.ofAnyProvider(new IOException(message));
    }

    try {
      return load(jdk(), content, password);
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      if (!(e.getCause() instanceof UnrecoverableKeyException cause)) {
        throw new IOException(
            "The keystore file is truncated, damaged or not PKCS#12 ("
                + Quoting.reason(e)
                + "). Take it from a backup, or begin a new one: the keys are in the HSM, only certificates are lost.",
            e);
      }

      if (isAboutCertificate(cause)) {
        String reason = cause.getMessage().replaceFirst(".*Exception: ", "");
        throw Refusal.ofAnyProvider(
            new IOException(
                "Java cannot read all certificates of the keystore file (" + reason + ")."));
      }

      for (Provider other : Security.getProviders("KeyStore.PKCS12")) {
        try {
          if (!other.getName().matches("SUN|SunJSSE")) {
            return load(other, content, password);
          }
        } catch (GeneralSecurityException | IOException | RuntimeException again) {
          if (!hasPbes2() && !isAboutPassword(again)) {
            throw new IOException(
                "The provider "
                    + other.getName()
                    + " comes before the JDK's, and cannot read the keystore file ("
                    + Quoting.reason(again)
                    + "). Register it last, or take a newer version.",
                again);
          }
        }
      }

      throw new IOException(
          "keystore password was incorrect; it is the password that the keystore file was stored with, not the HSM"
              + " user's",
          cause);
    }
  }

  /**
   * The JDK also blames the password for a certificate that it has decrypted and cannot read. Only
   * its text has the real cause.
   */
  private static boolean isAboutCertificate(UnrecoverableKeyException failure) {
    return Quoting.reason(failure).contains("java.security.cert.");
  }

  /** BouncyCastle tells a wrong password from other failures only in its text. */
  private static boolean isAboutPassword(Exception failure) {
    return Quoting.reason(failure).contains("password");
  }

  /** Returns the JDK's provider of the keystore or, in a JVM without it, the first. */
  static Provider jdk() throws IOException {
    Provider sun = Security.getProvider("SUN");
    try {
      return sun != null && sun.getService("KeyStore", "PKCS12") != null
          ? sun
          : KeyStore.getInstance("PKCS12").getProvider();
    } catch (KeyStoreException e) {
      throw new IOException("This JVM has no PKCS12 keystore to keep certificates in.", e);
    }
  }

  static boolean hasPbes2() {
    try {
      return SecretKeyFactory.getInstance("PBE").getProvider().getName().equals("SunJCE");
    } catch (NoSuchAlgorithmException e) {
      return true;
    }
  }

  private static KeyStore load(Provider provider, byte[] content, char[] password)
      throws GeneralSecurityException, IOException {
    KeyStore file = KeyStore.getInstance("PKCS12", provider);
    file.load(content == null ? null : new ByteArrayInputStream(content), password);
    return file;
  }

  private static String foreignFormat(byte[] content) {
    String start =
        new String(content, 0, Math.min(content.length, 64), StandardCharsets.ISO_8859_1);

    if (start.isEmpty()) {
      return "an empty file";
    }
    if (start.startsWith("\u00fe\u00ed\u00fe\u00ed")) {
      return "a JKS keystore";
    }
    if (start.startsWith("\u00ce\u00ce\u00ce\u00ce")) {
      return "a JCEKS keystore";
    }
    if (start.contains("-----BEGIN")) {
      return "a PEM file";
    }
    if (start.chars().allMatch(c -> c >= ' ' && c <= '~' || c == '\n' || c == '\r' || c == '\t')) {
      return "a text file";
    }
    return start.charAt(0) == 0x30 ? null : "a file of another format";
  }
}
