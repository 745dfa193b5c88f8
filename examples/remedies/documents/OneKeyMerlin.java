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
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.wss4j.common.crypto.Merlin;
import org.apache.wss4j.common.crypto.PasswordEncryptor;
import org.apache.wss4j.common.ext.WSSecurityException;
import org.apache.wss4j.common.ext.WSSecurityException.ErrorCode;

/**
 * Replaces WSS4J's {@code Merlin}. It reads the keystore's aliases and certificates once, finds
 * each key once, and hands out only the keys that you name. Create it at start-up.
 *
 * <pre>Crypto crypto = new OneKeyMerlin(keyStore, "orders", "orders-old");</pre>
 *
 * <p><b>Symptom:</b> Each message causes a search in the HSM.
 *
 * <p><b>Reason:</b> Merlin asks its keystore about the key for each message, even with its cache,
 * and CloudHSM's keystore asks the HSM. That keystore also ignores a key's password, so a password
 * callback does not keep Merlin from other keys.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Like Merlin, it trusts each certificate in the keystore file, even if you set a trust
 *       store. It cannot know which of them you mean, so give each service a file with only its own
 *       certificates and those of its partners.
 *   <li>It does not see later changes, so create a new one when you add or replace a key.
 *   <li>An alias must match in case, even with a PKCS#12 keystore.
 *   <li>With CloudHSM's keystore, a wrong password for a named key does not fail.
 *   <li>It is for WSS4J's DOM code. Never sign with the streaming code: that calls the key's {@code
 *       destroy()}, which deletes the key from the HSM. A {@code Crypto} cannot prevent that.
 * </ul>
 */
public final class OneKeyMerlin extends Merlin {
  /** The property for further keys: their aliases, with commas. It has Merlin's prefix. */
  public static final String KEYSTORE_ALIASES = "keystore.aliases";

  private final Set<String> named;

  /**
   * Uses a loaded keystore. As with Merlin, call {@code setTrustStore} and {@code setCRLCertStore}
   * if you have those.
   *
   * @param alias the default key
   * @param otherAliases further keys, such as the old one during a rotation
   * @throws KeyStoreException if an alias has no key
   */
  public OneKeyMerlin(KeyStore keyStore, String alias, String... otherAliases)
      throws GeneralSecurityException, IOException {
    named = new LinkedHashSet<>(List.of(alias));
    named.addAll(List.of(otherAliases));
    super.setKeyStore(snapshotOf(keyStore));
    setDefaultX509Identifier(alias);
  }

  /**
   * WSS4J calls this if the property {@code org.apache.wss4j.crypto.provider} names this class. Set
   * {@code keystore.type} to {@code CloudHSM}, and name your keys in {@code keystore.alias} and
   * {@code keystore.aliases}. Without those two, it hands out no key, and can only verify and
   * encrypt.
   */
  public OneKeyMerlin(Properties properties, ClassLoader loader, PasswordEncryptor encryptor)
      throws GeneralSecurityException, IOException, WSSecurityException {
    named = properties == null ? Set.of() : aliasesIn(properties);
    loadProperties(properties, loader, encryptor);
  }

  /** Loads as Merlin does. The properties can name no key that the constructor did not get. */
  @Override
  public synchronized void loadProperties(
      Properties settings, ClassLoader loader, PasswordEncryptor encryptor)
      throws WSSecurityException, IOException {
    if (settings == null) {
      return;
    }
    if (!named.containsAll(aliasesIn(settings))) {
      throw refusal("The properties name other keys than before. Create a new OneKeyMerlin.");
    }
    checkProvider(settings);

    // Merlin writes its field directly, and may fail afterwards. The whole keystore must not stay.
    KeyStore snapshot = keystore;
    try {
      super.loadProperties(settings, loader, encryptor);
      snapshot = keystore == snapshot ? snapshot : snapshotOf(keystore);
    } catch (GeneralSecurityException e) {
      throw new WSSecurityException(ErrorCode.FAILURE, e);
    } finally {
      super.setKeyStore(snapshot);
    }
  }

  /**
   * Uses another keystore, with the same aliases.
   *
   * @throws IllegalArgumentException if one of them has no key there
   */
  @Override
  public synchronized void setKeyStore(KeyStore keyStore) {
    try {
      super.setKeyStore(keyStore == null ? null : snapshotOf(keyStore));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Returns a read-only keystore with all certificates, and only the named keys. */
  @Override
  public synchronized KeyStore getKeyStore() {
    return super.getKeyStore();
  }

  /**
   * Merlin calls this for a certificate and for a public key too. Without the lock, all threads
   * that start together would miss Merlin's cache, and search.
   */
  @Override
  public synchronized PrivateKey getPrivateKey(String alias, String password)
      throws WSSecurityException {
    if (alias != null && !named.contains(alias)) {
      throw refusal(
          "OneKeyMerlin hands out only the keys that you name. To use "
              + alias
              + ", pass that alias to the constructor, or add it to keystore.aliases.");
    }
    return super.getPrivateKey(alias, password);
  }

  private static Set<String> aliasesIn(Properties settings) {
    Set<String> aliases = new LinkedHashSet<>();
    aliases.add(setting(settings, KEYSTORE_ALIAS));
    Arrays.stream(setting(settings, KEYSTORE_ALIASES).split(","))
        .forEach(alias -> aliases.add(alias.trim()));
    aliases.remove("");
    return aliases;
  }

  private static void checkProvider(Properties settings) throws WSSecurityException {
    boolean servesTrustStore =
        !setting(settings, TRUSTSTORE_FILE).isEmpty()
            && !settings.containsKey(PREFIX + TRUSTSTORE_PROVIDER)
            && !settings.containsKey(OLD_PREFIX + TRUSTSTORE_PROVIDER);
    boolean servesCrls = !setting(settings, X509_CRL_FILE).isEmpty();
    if (!setting(settings, CRYPTO_KEYSTORE_PROVIDER).isEmpty()
        && (servesTrustStore || servesCrls)) {
      throw refusal(
          "Merlin would ask the keystore.provider for the trust store or the CRLs too. Remove that"
              + " property: the keystore.type CloudHSM is enough.");
    }
  }

  private static String setting(Properties settings, String name) {
    return settings.getProperty(PREFIX + name, settings.getProperty(OLD_PREFIX + name, "")).trim();
  }

  private static WSSecurityException refusal(String message) {
    return new WSSecurityException(ErrorCode.FAILURE, "empty", new Object[] {message});
  }

  private KeyStore snapshotOf(KeyStore source) throws GeneralSecurityException, IOException {
    var spi = new Snapshot(source, named);
    var snapshot = new KeyStore(spi, source.getProvider(), source.getType()) {};
    snapshot.load(null, null);
    return snapshot;
  }

  private record Entry(boolean isKey, Certificate certificate, Certificate[] chain) {}

  /** Answers from memory. Only a key comes from the source, and Merlin's cache then keeps it. */
  private static final class Snapshot extends KeyStoreSpi {
    private static final Entry ABSENT = new Entry(false, null, null);

    private final KeyStore source;
    private final Map<String, Entry> entries = new LinkedHashMap<>();

    Snapshot(KeyStore source, Set<String> named) throws KeyStoreException {
      this.source = source;
      List<String> aliases = Collections.list(source.aliases());

      // These come first, because Merlin takes the first alias that has a message's certificate.
      for (String alias : named) {
        if (!aliases.contains(alias) || !source.isKeyEntry(alias)) {
          throw new KeyStoreException(
              "The keystore has no key with the alias "
                  + alias
                  + ". Check its case, and that the keystore's type is CloudHSM.");
        }
        add(alias, true);
      }

      // Of other keys only the certificates stay, which Merlin trusts.
      for (String alias : aliases) {
        if (!named.contains(alias)) {
          add(alias, false);
        }
      }
    }

    private void add(String alias, boolean isKey) throws KeyStoreException {
      var entry = new Entry(isKey, source.getCertificate(alias), source.getCertificateChain(alias));
      if (isKey || entry.certificate() != null || entry.chain() != null) {
        entries.put(alias, entry);
      }
    }

    private Entry entry(String alias) {
      return entries.getOrDefault(alias, ABSENT);
    }

    @Override
    public Key engineGetKey(String alias, char[] password)
        throws NoSuchAlgorithmException, UnrecoverableKeyException {
      try {
        return engineIsKeyEntry(alias) ? source.getKey(alias, password) : null;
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
