import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A read-only keystore with only the key pairs that you name, with their chains. Give it to a key
 * manager in place of CloudHSM's keystore. The private keys stay in the HSM.
 *
 * <pre>{@code
 * keyManagerFactory.init(TlsKeyStore.load(file, password, "tls"), password);
 * }</pre>
 *
 * <p><b>Symptom:</b> One of these:
 *
 * <ul>
 *   <li>After {@code load(null, null)}, a client shows no certificate, and the server closes the
 *       connection or sends the alert {@code certificate_required}. A server's client gets {@code
 *       handshake_failure}.
 *   <li>A server shows the certificate of another pair, such as the one for your tokens.
 *   <li>With the key manager PKIX, a test with many handshakes fails with the finding {@code
 *       search-for-each-operation}.
 * </ul>
 *
 * <p><b>Reason:</b> Certificates are in the keystore file, not in the HSM, and the JDK's key
 * manager skips a key without one. Among the others it may choose any. PKIX asks the keystore in
 * each handshake, and each question searches the HSM. Keep PKIX all the same if you have several
 * pairs of one type: SunX509 ignores the client's host name, and may choose a certificate that has
 * expired or has another purpose.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>A keystore cannot choose a server's cipher suites. If you build the server yourself, leave
 *       out {@code TLS_RSA_…}, which JDK 17 may have by default: the HSM would decrypt the PKCS#1
 *       v1.5 data of any client. The remedies for Netty, gRPC, Tomcat and Jetty do that.
 *   <li>A server with its own setting for the alias, such as Spring's {@code
 *       server.ssl.key-alias}, does not need it to choose a pair.
 *   <li>It reads the pairs once, so load it again after you add a pair or renew a certificate.
 *   <li>It has no trusted certificates, so keep your trust managers.
 *   <li>An EC key needs the security property of the remedy {@code preferred.security}.
 * </ul>
 */
public final class TlsKeyStore extends KeyStore {

  private TlsKeyStore(Map<String, PrivateKeyEntry> pairs, KeyStore source) {
    super(new Pairs(pairs), source.getProvider(), "TlsKeyStore");
  }

  /** Returns the pairs with these aliases, with their chains from CloudHSM's keystore file. */
  public static KeyStore load(Path file, char[] password, String... aliases)
      throws GeneralSecurityException, IOException {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    try (InputStream in = Files.newInputStream(file)) {
      keys.load(in, password);
    }
    return of(keys, password, aliases);
  }

  /**
   * Returns the pairs with these aliases from a keystore that you have loaded.
   *
   * @throws KeyStoreException if an alias has no private key or no certificate
   */
  public static KeyStore of(KeyStore keys, char[] password, String... aliases)
      throws GeneralSecurityException, IOException {
    if (aliases.length == 0) {
      throw new IllegalArgumentException("Name the alias of at least one key pair");
    }

    Map<String, PrivateKeyEntry> pairs = new LinkedHashMap<>();
    for (String alias : aliases) {
      if (!(keys.getKey(alias, password) instanceof PrivateKey key)) {
        throw new KeyStoreException("No private key has the alias " + alias);
      }
      Certificate[] chain = keys.getCertificateChain(alias);
      if (chain == null) {
        throw new KeyStoreException("The keystore file has no certificate for " + alias);
      }
      pairs.put(alias, new PrivateKeyEntry(key, chain));
    }

    KeyStore chosen = new TlsKeyStore(pairs, keys);
    chosen.load(null, null);
    return chosen;
  }

  /** The JDK's own keystores store a key's bytes, and so cannot hold a key of the HSM. */
  private static final class Pairs extends KeyStoreSpi {
    private final Map<String, PrivateKeyEntry> pairs;
    private final long created = System.currentTimeMillis();

    Pairs(Map<String, PrivateKeyEntry> pairs) {
      this.pairs = pairs;
    }

    @Override
    public Key engineGetKey(String alias, char[] password) {
      return pairs.containsKey(alias) ? pairs.get(alias).getPrivateKey() : null;
    }

    @Override
    public Entry engineGetEntry(String alias, ProtectionParameter protection) {
      return pairs.get(alias);
    }

    @Override
    public Certificate[] engineGetCertificateChain(String alias) {
      return pairs.containsKey(alias) ? pairs.get(alias).getCertificateChain() : null;
    }

    @Override
    public Certificate engineGetCertificate(String alias) {
      return pairs.containsKey(alias) ? pairs.get(alias).getCertificate() : null;
    }

    @Override
    public String engineGetCertificateAlias(Certificate certificate) {
      return pairs.keySet().stream()
          .filter(alias -> engineGetCertificate(alias).equals(certificate))
          .findFirst()
          .orElse(null);
    }

    @Override
    public Date engineGetCreationDate(String alias) {
      return pairs.containsKey(alias) ? new Date(created) : null;
    }

    @Override
    public Enumeration<String> engineAliases() {
      return Collections.enumeration(pairs.keySet());
    }

    @Override
    public int engineSize() {
      return pairs.size();
    }

    @Override
    public boolean engineContainsAlias(String alias) {
      return pairs.containsKey(alias);
    }

    @Override
    public boolean engineIsKeyEntry(String alias) {
      return pairs.containsKey(alias);
    }

    @Override
    public boolean engineIsCertificateEntry(String alias) {
      return false;
    }

    @Override
    public void engineLoad(InputStream in, char[] password) {
      if (in != null) {
        throw readOnly();
      }
    }

    @Override
    public void engineStore(OutputStream out, char[] password) {
      throw readOnly();
    }

    @Override
    public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain) {
      throw readOnly();
    }

    @Override
    public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) {
      throw readOnly();
    }

    @Override
    public void engineSetCertificateEntry(String alias, Certificate certificate) {
      throw readOnly();
    }

    @Override
    public void engineDeleteEntry(String alias) {
      throw readOnly();
    }

    private static UnsupportedOperationException readOnly() {
      return new UnsupportedOperationException("A TlsKeyStore is read-only");
    }
  }
}
