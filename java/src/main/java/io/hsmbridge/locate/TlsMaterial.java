package io.hsmbridge.locate;

import io.hsmbridge.software.SoftwareOnlyThreads;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Reads the certificates and the key of a TLS connection. */
final class TlsMaterial {

  private static final int LARGEST = 1 << 20;
  private static final Map<String, String> SIGNATURES =
      Map.of("EC", "SHA256withECDSA", "RSA", "SHA256withRSA", "EdDSA", "EdDSA");
  private static final Pattern CERTIFICATES =
      Pattern.compile("(?s)-----BEGIN ((?:X509 |TRUSTED )?CERTIFICATE|PKCS7)-----(.*?)-----END \\1-----");
  private static final Pattern KEY =
      Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]*)PRIVATE KEY-----(.*?)(?:-----END|\\z)");

  private TlsMaterial() {}

  /**
   * Makes the context of connections to an HSM, which trusts the HSM's CA only; the client's certificate is optional.
   * What the configuration does not name comes from the settings, and the CA at last from the home.
   */
  static SSLContext context(ClusterConfig config, Home home) throws IOException {
    return SoftwareOnlyThreads.runMarked(() -> made(config, home));
  }

  private static SSLContext made(ClusterConfig config, Home home) throws IOException {
    try {
      TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store(authorities(config, home)));
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      // The JDK's factory makes one, of this class.
      HsmTrust trusted = new HsmTrust((X509ExtendedTrustManager) trust.getTrustManagers()[0]);
      context.init(keyManagers(config), new TrustManager[] {trusted}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("TLS cannot be set up in this JVM: " + e.getMessage() + ".", e);
    }
  }

  private static List<X509Certificate> authorities(ClusterConfig config, Home home) throws IOException {
    String data = Settings.TLS_CA_DATA.get();
    if (config.hsmCa() != null || data == null || Settings.TLS_CA.overrides(Settings.TLS_CA_DATA)) {
      Path file = config.hsmCa() != null ? config.hsmCa() : Settings.TLS_CA.path();
      return certificates("hsm_ca_file", file != null ? file : home.ca());
    }
    try {
      return certificates(data.contains("-----") ? data.getBytes(StandardCharsets.UTF_8) : Text.base64(data));
    } catch (IllegalArgumentException | CertificateException e) {
      throw new IOException(
          Settings.TLS_CA_DATA + " holds no certificate: set it to the CA's certificate in Base64 or PEM, as"
              + " `hsmbridge aws login` prints it. The path of a file goes into HSMBRIDGE_TLS_CA.",
          e);
    }
  }

  private static KeyManager[] keyManagers(ClusterConfig config) throws IOException, GeneralSecurityException {
    // A certificate and its key belong together, so both come from one place.
    boolean configured = config.clientCertificate() != null;
    Path certificateFile = configured ? config.clientCertificate() : Settings.TLS_CERT.path();
    Path keyFile = configured ? config.clientKey() : Settings.TLS_KEY.path();
    if (certificateFile == null != (keyFile == null)) {
      throw new IOException(Settings.TLS_CERT + " and " + Settings.TLS_KEY + " go together: set both, or neither.");
    }
    if (certificateFile == null) {
      return new KeyManager[0];
    }
    List<X509Certificate> chain = certificates("client_cert_path", certificateFile);
    PrivateKey key = privateKey(keyFile);
    if (!belong(key, chain.get(0).getPublicKey())) {
      throw new IOException(
          "The key in " + keyFile + " is not that of the first certificate in " + certificateFile
              + ". Name the two files that were made together.");
    }
    char[] password = {};
    KeyStore identity = KeyStore.getInstance("JKS");
    identity.load(null, password);
    identity.setKeyEntry("client", key, password, chain.toArray(new Certificate[0]));
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(identity, password);
    return keys.getKeyManagers();
  }

  private static KeyStore store(List<X509Certificate> certificates) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < certificates.size(); i++) {
      store.setCertificateEntry("ca-" + i, certificates.get(i));
    }
    return store;
  }

  private static List<X509Certificate> certificates(String key, Path file) throws IOException {
    try {
      return certificates(read(key, file));
    } catch (CertificateException e) {
      throw wrong(key, file, "it holds no certificate in PEM or DER (" + e.getMessage() + ")", e);
    }
  }

  /** Reads PEM, beside which keys and comments may stand, or else DER. */
  private static List<X509Certificate> certificates(byte[] content) throws CertificateException {
    // In variables, lines are joined, or end in \n as two characters.
    String pem =
        CERTIFICATES.matcher(text(content).replaceAll("\\\\[rn]", "\n")).results()
            .map(block -> "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(block.group(1), block.group(2)))
            .collect(Collectors.joining());
    InputStream in = new ByteArrayInputStream(pem.isEmpty() ? content : pem.getBytes(StandardCharsets.US_ASCII));
    Collection<? extends Certificate> found = CertificateFactory.getInstance("X.509").generateCertificates(in);
    if (found.isEmpty()) {
      throw new CertificateException("it is empty");
    }
    return found.stream().map(X509Certificate.class::cast).toList();
  }

  /** Returns the text of a PEM file, whose comments may be in an old encoding. */
  private static String text(byte[] content) {
    try {
      return Text.decoded(content);
    } catch (IOException e) {
      return new String(content, StandardCharsets.ISO_8859_1);
    }
  }

  private static PrivateKey privateKey(Path file) throws IOException {
    byte[] content = read("client_key_path", file);
    Matcher found = KEY.matcher(text(content));
    Arrays.fill(content, (byte) 0);
    if (!found.find()) {
      throw wrong("client_key_path", file, "it holds no PRIVATE KEY in PEM", null);
    }
    byte[] der;
    try {
      der = PemKey.pkcs8(found.group(1), found.group(2));
    } catch (IllegalArgumentException e) {
      throw wrong(
          "client_key_path",
          file,
          "its " + found.group(1) + "PRIVATE KEY is encrypted or damaged, not a PRIVATE KEY (PKCS#8) without a"
              + " password; convert it with `openssl pkcs8 -topk8 -nocrypt -in " + Quoting.forShell(file) + "`",
          e);
    }
    try {
      for (String algorithm : SIGNATURES.keySet()) {
        PrivateKey key = parsed(algorithm, der);
        if (key != null) {
          return key;
        }
      }
    } finally {
      Arrays.fill(der, (byte) 0);
    }
    throw wrong("client_key_path", file, "its key is neither EC, RSA, Ed25519 nor Ed448", null);
  }

  private static PrivateKey parsed(String algorithm, byte[] der) {
    try {
      return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
    } catch (GeneralSecurityException e) {
      return null;
    }
  }

  /** Signs and verifies: no other way to compare the two halves works for all kinds of keys. */
  private static boolean belong(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
    if (!key.getAlgorithm().equals(publicKey.getAlgorithm())) {
      return false;
    }
    Signature signature = Signature.getInstance(SIGNATURES.get(key.getAlgorithm()));
    // JDK 17 does not verify its own EdDSA signature of empty data.
    byte[] data = {1};
    signature.initSign(key);
    signature.update(data);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(data);
    try {
      return signature.verify(signed);
    } catch (SignatureException e) {
      return false;
    }
  }

  private static byte[] read(String key, Path file) throws IOException {
    try {
      if (Files.size(file) > LARGEST) {
        throw wrong(key, file, "it is longer than " + LARGEST + " bytes", null);
      }
      return Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      throw wrong(key, file, "there is no such file", e);
    } catch (FileSystemException e) {
      throw wrong(key, file, e.getReason() == null ? "it is no file that can be read" : e.getReason(), e);
    }
  }

  private static IOException wrong(String key, Path file, String why, Throwable cause) {
    return new IOException(
        "Could not read configuration-referenced file " + key + " at location " + file + ": " + why + ".", cause);
  }
}
