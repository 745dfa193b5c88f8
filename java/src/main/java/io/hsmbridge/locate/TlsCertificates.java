package io.hsmbridge.locate;

import io.hsmbridge.software.SoftwareOnlyThreads;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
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
final class TlsCertificates {

  private static final Map<String, String> SIGNATURES =
      Map.of("EC", "SHA256withECDSA", "RSA", "SHA256withRSA", "EdDSA", "EdDSA");
  private static final Pattern CERTIFICATES =
      Pattern.compile(
          "(?s)-----BEGIN ((?:X509 |TRUSTED )?CERTIFICATE|PKCS7)-----(.*?)-----END \\1-----");
  private static final Pattern KEY =
      Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]*)PRIVATE KEY-----(.*?)(?:-----END|\\z)");

  private TlsCertificates() {}

  /**
   * Creates a context that trusts only the HSM's CA. Files come from the configuration, the
   * settings, or the home.
   */
  static SSLContext context(ClusterConfig config, Home home) throws IOException {
    List<X509Certificate> authorities =
        SoftwareOnlyThreads.runMarked(() -> authorities(config, home));
    // A certificate and its key belong together, so both come from one place.
    boolean configured = config.clientCertificate() != null;
    Path certificate = configured ? config.clientCertificate() : Variables.TLS_CERT.path();
    Path key = configured ? config.clientKey() : Variables.TLS_KEY.path();
    if (certificate == null != (key == null)) {
      throw new IOException(
          Variables.TLS_CERT + " and " + Variables.TLS_KEY + " go together: set both, or neither.");
    }
    return context(authorities, certificate, key);
  }

  /** Creates a context that trusts these CAs; the client's certificate and key may both be null. */
  static SSLContext context(List<X509Certificate> authorities, Path certificate, Path key)
      throws IOException {
    return SoftwareOnlyThreads.runMarked(() -> createContext(authorities, certificate, key));
  }

  private static SSLContext createContext(
      List<X509Certificate> authorities, Path certificate, Path key) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry("ca-" + store.size(), authority);
      }

      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      // The JDK's factory creates one trust manager, of this class.
      HsmTrust trust = new HsmTrust((X509ExtendedTrustManager) factory.getTrustManagers()[0]);

      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(keyManagers(certificate, key), new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("TLS cannot be set up in this JVM: " + e.getMessage() + ".", e);
    }
  }

  private static List<X509Certificate> authorities(ClusterConfig config, Home home)
      throws IOException {
    String data = Variables.TLS_CA_DATA.get();
    if (config.hsmCa() != null
        || data == null
        || Variables.TLS_CA.overrides(Variables.TLS_CA_DATA)) {
      Path file = config.hsmCa() != null ? config.hsmCa() : Variables.TLS_CA.path();
      return certificates(
          "hsm_ca_file",
          file != null ? file : home.file("certificates").resolve(Rules.get("file.ca")));
    }
    try {
      return certificates(
          data.contains("-----") ? data.getBytes(StandardCharsets.UTF_8) : Text.base64(data));
    } catch (IllegalArgumentException | CertificateException e) {
      throw new IOException(Rules.error("ca_data", Variables.TLS_CA_DATA), e);
    }
  }

  private static KeyManager[] keyManagers(Path certificateFile, Path keyFile)
      throws IOException, GeneralSecurityException {
    if (certificateFile == null) {
      return new KeyManager[0];
    }

    List<X509Certificate> chain = certificates("client_cert_path", certificateFile);
    PrivateKey key = privateKey(keyFile);
    if (!isPair(key, chain.get(0).getPublicKey())) {
      throw new IOException(
          "The key in "
              + keyFile
              + " is not that of the first certificate in "
              + certificateFile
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

  /** Reads the certificates of a file; {@code key} is its name in the configuration. */
  static List<X509Certificate> certificates(String key, Path file) throws IOException {
    return SoftwareOnlyThreads.runMarked(
        () -> {
          try {
            return certificates(read(key, file));
          } catch (CertificateException e) {
            throw error(
                key, file, "it holds no certificate in PEM or DER (" + e.getMessage() + ")", e);
          }
        });
  }

  /** Reads PEM, which may be mixed with keys and comments, or else DER. */
  static List<X509Certificate> certificates(byte[] content) throws CertificateException {
    // In variables, lines are joined, or end in \n as two characters.
    String pem =
        CERTIFICATES
            .matcher(Text.ascii(content).replaceAll("\\\\[rn]", "\n"))
            .results()
            .map(
                block ->
                    "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                        .formatted(block.group(1), block.group(2)))
            .collect(Collectors.joining());

    InputStream in =
        new ByteArrayInputStream(pem.isEmpty() ? content : pem.getBytes(StandardCharsets.US_ASCII));
    Collection<? extends Certificate> found =
        CertificateFactory.getInstance("X.509").generateCertificates(in);
    if (found.isEmpty()) {
      throw new CertificateException("it is empty");
    }
    return found.stream().map(X509Certificate.class::cast).toList();
  }

  private static PrivateKey privateKey(Path file) throws IOException {
    byte[] content = read("client_key_path", file);
    Matcher found = KEY.matcher(Text.ascii(content));
    Arrays.fill(content, (byte) 0);
    if (!found.find()) {
      throw error("client_key_path", file, "it holds no PRIVATE KEY in PEM", null);
    }

    byte[] der;
    try {
      der = PemKey.pkcs8(found.group(1), found.group(2));
    } catch (IllegalArgumentException e) {
      throw error(
          "client_key_path",
          file,
          "its "
              + found.group(1)
              + "PRIVATE KEY is encrypted or damaged, not a"
              + " PRIVATE KEY (PKCS#8) without a password; convert it with `openssl pkcs8 -topk8 -nocrypt -in "
              + Quoting.forShell(file)
              + "`",
          e);
    }

    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(der);
    Arrays.fill(der, (byte) 0);
    GeneralSecurityException failure = null;
    for (String algorithm : SIGNATURES.keySet()) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(spec);
      } catch (GeneralSecurityException e) {
        failure = e;
      }
    }
    throw error("client_key_path", file, "its key is neither EC, RSA, Ed25519 nor Ed448", failure);
  }

  /** Signs and verifies: no other way to compare the two halves works for all kinds of keys. */
  private static boolean isPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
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
    try (InputStream stream = Files.newInputStream(file)) {
      return Text.read(stream);
    } catch (NoSuchFileException e) {
      throw error(key, file, "there is no such file", e);
    } catch (FileSystemException e) {
      throw error(
          key, file, e.getReason() == null ? "it is not a readable file" : e.getReason(), e);
    } catch (IOException e) {
      throw error(key, file, e.getMessage(), e);
    }
  }

  private static IOException error(String key, Path file, String reason, Throwable cause) {
    return new IOException(
        "Could not read configuration-referenced file "
            + key
            + " at location "
            + file
            + ": "
            + reason
            + ".",
        cause);
  }
}
