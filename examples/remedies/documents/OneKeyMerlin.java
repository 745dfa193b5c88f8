import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.common.crypto.PasswordEncryptor;
import org.apache.wss4j.common.ext.WSSecurityException;

/**
 * Replaces {@code Merlin}, which searches the HSM for each message. This one reads the keystore's
 * aliases and certificates once, and finds each key once. All decisions remain Merlin's.
 *
 * <p>Like Merlin, it trusts each certificate in the keystore file, even if you set a trust store,
 * and decrypts with each key that has one there. So give each service a file of its own.
 *
 * <p>It does not see later changes, so create a new one when you add or replace a key.
 */
public final class OneKeyMerlin extends Merlin {
  /**
   * Uses a loaded keystore. As with Merlin, call {@code setTrustStore} and {@code setCRLCertStore}
   * if you have those.
   *
   * @param alias the default key; the keystore's other keys work too
   */
  public OneKeyMerlin(KeyStore keyStore, String alias)
      throws GeneralSecurityException, IOException {
    setKeyStore(snapshotOf(keyStore));
    setDefaultX509Identifier(alias);
    if (!getKeyStore().isKeyEntry(alias)) {
      throw new KeyStoreException("The keystore has no key with the alias " + alias);
    }
  }

  /** WSS4J calls this if the property {@code org.apache.wss4j.crypto.provider} names this class. */
  public OneKeyMerlin(Properties properties, ClassLoader loader, PasswordEncryptor encryptor)
      throws GeneralSecurityException, IOException, WSSecurityException {
    super(properties, loader, encryptor);
    if (getKeyStore() != null) {
      setKeyStore(snapshotOf(getKeyStore()));
    }
  }

  /** Without the lock, all threads that start together would miss Merlin's cache, and search. */
  @Override
  public synchronized PrivateKey getPrivateKey(String alias, String password)
      throws WSSecurityException {
    return super.getPrivateKey(alias, password);
  }

  private static KeyStore snapshotOf(KeyStore source) throws GeneralSecurityException, IOException {
    var snapshot = new KeyStore(new Snapshot(source), source.getProvider(), source.getType()) {};
    snapshot.load(null, null);
    return snapshot;
  }

  private record Entry(boolean isKey, Certificate certificate, Certificate[] chain) {}

  /** Answers from memory. Only a key comes from the source, and Merlin's cache then keeps it. */
  private static final class Snapshot extends KeyStoreSpi {
    private static final Entry ABSENT = new Entry(false, null, null);

    private final KeyStore source;
    private final Map<String, Entry> entries = new LinkedHashMap<>();

    Snapshot(KeyStore source) throws KeyStoreException {
      this.source = source;
      for (String alias : Collections.list(source.aliases())) {
        // An alias without a certificate can only be a key, which saves a search for each.
        Certificate certificate = source.getCertificate(alias);
        boolean isKey = certificate == null || source.isKeyEntry(alias);
        entries.put(alias, new Entry(isKey, certificate, source.getCertificateChain(alias)));
      }
    }

    private Entry entry(String alias) {
      return entries.getOrDefault(alias, ABSENT);
    }

    @Override
    public Key engineGetKey(String alias, char[] password)
        throws NoSuchAlgorithmException, UnrecoverableKeyException {
      try {
        return source.getKey(alias, password);
      } catch (KeyStoreException e) {
        throw new IllegalStateException("The keystore is not loaded.", e);
      }
    }

    @Override
    public Certificate[] engineGetCertificateChain(String alias) {
      Certificate[] chain = entry(alias).chain();
      return chain == null ? null : chain.clone();
    }

    @Override
    public Certificate engineGetCertificate(String alias) {
      return entry(alias).certificate();
    }

    @Override
    public String engineGetCertificateAlias(Certificate certificate) {
      return entries.keySet().stream()
          .filter(alias -> certificate.equals(entry(alias).certificate()))
          .findFirst()
          .orElse(null);
    }

    @Override
    public Enumeration<String> engineAliases() {
      return Collections.enumeration(entries.keySet());
    }

    @Override
    public boolean engineContainsAlias(String alias) {
      return entries.containsKey(alias);
    }

    @Override
    public int engineSize() {
      return entries.size();
    }

    @Override
    public boolean engineIsKeyEntry(String alias) {
      return entry(alias).isKey();
    }

    @Override
    public boolean engineIsCertificateEntry(String alias) {
      return engineContainsAlias(alias) && !engineIsKeyEntry(alias);
    }

    @Override
    public void engineLoad(InputStream stream, char[] password) {
      if (stream != null) {
        throw new UnsupportedOperationException("Create a new OneKeyMerlin instead.");
      }
    }

    // Merlin needs none of the other methods.

    @Override
    public Date engineGetCreationDate(String alias) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void engineSetCertificateEntry(String alias, Certificate certificate) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void engineDeleteEntry(String alias) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void engineStore(OutputStream stream, char[] password) {
      throw new UnsupportedOperationException();
    }
  }
}
