package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.connection.JvmFindings;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import javax.crypto.SecretKey;

/**
 * The keystore {@code CloudHSM}: the keys of the HSM by their labels, and certificates from a file.
 *
 * <p>Passwords protect only the file. Changes that other programs make to keys are visible at the
 * next call.
 */
public final class HsmKeyStoreSpi extends KeyStoreSpi {

  private static final int MAX_FILE_BYTES = 64 << 20;

  /** The entry of a public key, for which the JCA has no class. */
  private record PublicKeyEntry(PublicKey key) implements KeyStore.Entry {}

  private final Connection connection;
  private final Failures failures;
  private final KeyStoreAliasLookup keys;
  private final KeyStoreFile file = new KeyStoreFile();
  private final KeyStoreCertificates certificates = file.chains();
  private final KeyStoreEntrySetter setter;
  private volatile boolean isListed;

  HsmKeyStoreSpi(Connection connection) {
    this.connection = connection;
    this.failures = new Failures(connection, "KeyStore");
    this.keys = new KeyStoreAliasLookup(connection);
    this.setter = new KeyStoreEntrySetter(connection, keys, certificates);
  }

  /** Returns what records the keystore's exceptions. */
  public Failures failures() {
    return failures;
  }

  /** Returns the search by attributes, for {@code KeyStoreWithAttributes}. */
  public AttributeSearch search() {
    return new AttributeSearch(connection);
  }

  @Override
  public void engineLoad(InputStream stream, char[] password) throws IOException {
    try {
      setter.clearPending();
      file.read(stream == null ? null : content(stream), password);
      if (!file.lacksPassword()) {
        KeyStoreView.show(keys, certificates);
      }
    } catch (Exception e) {
      failures.record("load", e);
      throw e;
    }
  }

  private static byte[] content(InputStream stream) throws IOException {
    try {
      return Text.read(stream, MAX_FILE_BYTES);
    } catch (IOException e) {
      throw new IOException("The keystore file cannot be read: " + Quoting.reason(e) + ".", e);
    }
  }

  /** Persists the keys that were added since the keystore was loaded, then writes the file. */
  @Override
  public void engineStore(OutputStream stream, char[] password) throws IOException {
    try {
      store(stream, password);
    } catch (Exception e) {
      failures.record("store", e);
      throw e;
    }
  }

  private void store(OutputStream stream, char[] password) throws IOException {
    byte[] content = file.write(password);
    if (stream == null && !certificates.aliases().isEmpty()) {
      throw Refusal.ofAnyProvider(
          new IOException("There is no file to store the certificates in."));
    }
    try {
      setter.persist();
    } catch (HsmException e) {
      throw ExceptionMapping.store(e);
    }
    if (stream != null) {
      stream.write(content);
      stream.flush();
    }
  }

  @Override
  public Enumeration<String> engineAliases() {
    try {
      isListed = true;
      return Collections.enumeration(aliases());
    } catch (Exception e) {
      failures.record("aliases", e);
      throw e;
    }
  }

  @Override
  public int engineSize() {
    try {
      return aliases().size();
    } catch (Exception e) {
      failures.record("size", e);
      throw e;
    }
  }

  /**
   * Lists public keys last, because Tomcat and others take the first key entry if no alias is
   * configured.
   */
  private Set<String> aliases() {
    KeyStoreAliasLookup.Labels labels = unchecked(keys::labels);
    connection.observer().listed();

    Set<String> sorted = new TreeSet<>(labels.ofPrivateAndSecretKeys());
    sorted.addAll(certificates.aliases());

    Set<String> aliases = new LinkedHashSet<>(sorted);
    aliases.addAll(labels.ofPublicKeys());
    return aliases;
  }

  @Override
  public boolean engineContainsAlias(String alias) {
    try {
      return !certificates.chain(alias).isEmpty() || !searchForProgram(alias).isEmpty();
    } catch (Exception e) {
      failures.record("containsAlias", e);
      throw e;
    }
  }

  /**
   * A public key is a key entry if nothing else has its alias. All users see all public keys, and
   * JSSE reads every key entry: two public keys of others with one label must not stop it.
   */
  @Override
  public boolean engineIsKeyEntry(String alias) {
    try {
      List<KeyStoreEntry> all = searchForProgram(alias);
      return all.stream().anyMatch(key -> !key.isPublicKey())
          || all.size() == 1 && certificates.chain(alias).isEmpty();
    } catch (Exception e) {
      failures.record("isKeyEntry", e);
      throw e;
    }
  }

  @Override
  public boolean engineIsCertificateEntry(String alias) {
    try {
      return isCertificateEntry(alias);
    } catch (Exception e) {
      failures.record("isCertificateEntry", e);
      throw e;
    }
  }

  private boolean isCertificateEntry(String alias) {
    return !certificates.chain(alias).isEmpty() && find(alias).isEmpty();
  }

  @Override
  public boolean engineEntryInstanceOf(String alias, Class<? extends KeyStore.Entry> entryClass) {
    try {
      if (entryClass == KeyStore.PrivateKeyEntry.class) {
        return find(alias).stream().anyMatch(KeyStoreEntry::isPrivateKey);
      }
      if (entryClass == KeyStore.SecretKeyEntry.class) {
        return find(alias).stream().anyMatch(key -> !key.isPrivateKey());
      }
      return entryClass == KeyStore.TrustedCertificateEntry.class && isCertificateEntry(alias);
    } catch (Exception e) {
      failures.record("entryInstanceOf", e);
      throw e;
    }
  }

  @Override
  public Key engineGetKey(String alias, char[] password) throws UnrecoverableKeyException {
    try {
      return key(alias);
    } catch (Exception e) {
      failures.record("getKey", e);
      throw e;
    }
  }

  private Key key(String alias) throws UnrecoverableKeyException {
    List<KeyStoreEntry> all = searchForProgram(alias);
    List<KeyStoreEntry> entries = all.stream().filter(each -> !each.isPublicKey()).toList();
    List<KeyStoreEntry> found = entries.isEmpty() ? all : entries;
    if (found.size() > 1) {
      throw Refusal.of(
          "one-label-for-a-pair",
          "",
          Work.NONE,
          new UnrecoverableKeyException(
              onlyOneKey(alias)
                  + ", but "
                  + found.size()
                  + " keys in the HSM have this label. Give each its own:"
                  + " `hsmbridge keys` lists them, and"
                  + " `hsmbridge key set-attribute --filter key-reference=0x… --name label --value NEW` renames one."));
    }
    if (all.size() > 1 && JvmFindings.TOOL.isEmpty()) {
      connection.recordFinding(
          "one-label-for-a-pair",
          "",
          e ->
              ExceptionMapping.withCause(
                  new UnrecoverableKeyException(onlyOneKey(alias) + ". " + e.getMessage()), e));
    } else if (all.size() > 1) {
      // Unchecked, because the tools report an UnrecoverableKeyException as a wrong password.
      connection.recordFinding("one-label-for-a-pair", "");
    }

    Key key = found.isEmpty() ? null : unchecked(() -> found.get(0).key(connection));
    setter.reportEcInTool(key, ExceptionMapping::unchecked);
    return key;
  }

  private static String onlyOneKey(String alias) {
    return "KeyStore should return only one key for the provided alias " + Quoting.printable(alias);
  }

  /** Ignores the protection, because the HSM controls access to keys. */
  @Override
  public KeyStore.Entry engineGetEntry(String alias, KeyStore.ProtectionParameter protection)
      throws KeyStoreException, UnrecoverableKeyException {
    try {
      return entry(alias);
    } catch (Exception e) {
      failures.record("getEntry", e);
      throw e;
    }
  }

  private KeyStore.Entry entry(String alias) throws KeyStoreException, UnrecoverableKeyException {
    Key key = isCertificateEntry(alias) ? null : key(alias);
    Certificate[] chain = certificateChain(alias);

    if (key instanceof PublicKey publicKey) {
      return new PublicKeyEntry(publicKey);
    }
    if (key instanceof SecretKey) {
      return new KeyStore.SecretKeyEntry((SecretKey) key);
    }
    if (key != null && chain == null) {
      throw Refusal.ofThisProvider(
          "getEntry for a key without a certificate",
          new KeyStoreException(
              "The key \""
                  + Quoting.printable(alias)
                  + "\" has no certificate in this keystore, so it is no"
                  + " complete PrivateKeyEntry. Use getKey, or give it a certificate chain with setKeyEntry"
                  + " or `hsmbridge import`."));
    }
    if (key != null) {
      return privateKeyEntry(alias, (PrivateKey) key, chain);
    }

    Certificate certificate = certificate(alias);
    return certificate == null ? null : new KeyStore.TrustedCertificateEntry(certificate);
  }

  /**
   * Explains a failure of the JDK: JDK 17 has another name for ML-DSA in certificates than in keys.
   */
  private static KeyStore.PrivateKeyEntry privateKeyEntry(
      String alias, PrivateKey key, Certificate[] chain) throws KeyStoreException {
    try {
      return new KeyStore.PrivateKeyEntry(key, chain);
    } catch (IllegalArgumentException e) {
      throw new KeyStoreException(
          "This JDK cannot make a PrivateKeyEntry of the key \""
              + Quoting.printable(alias)
              + "\" ("
              + e.getMessage()
              + "). Use getKey and getCertificateChain.",
          e);
    }
  }

  @Override
  public Certificate[] engineGetCertificateChain(String alias) {
    try {
      return certificateChain(alias);
    } catch (Exception e) {
      failures.record("getCertificateChain", e);
      throw e;
    }
  }

  private Certificate[] certificateChain(String alias) {
    List<Certificate> chain = chainOf(alias, find(alias));
    return chain.isEmpty() ? null : chain.toArray(new Certificate[0]);
  }

  @Override
  public Certificate engineGetCertificate(String alias) {
    try {
      return certificate(alias);
    } catch (Exception e) {
      failures.record("getCertificate", e);
      throw e;
    }
  }

  private Certificate certificate(String alias) {
    List<KeyStoreEntry> found = find(alias);
    List<Certificate> chain = found.isEmpty() ? certificates.chain(alias) : chainOf(alias, found);
    if (chain.isEmpty()) {
      return null;
    }
    if (!found.isEmpty() && withLabel(alias).size() > 1) {
      connection.recordFinding("one-label-for-a-pair", "");
    }
    return chain.get(0);
  }

  @Override
  public String engineGetCertificateAlias(Certificate certificate) {
    return certificates.aliasOf(certificate);
  }

  @Override
  public Date engineGetCreationDate(String alias) {
    try {
      List<KeyStoreEntry> found = keysOfEntry(alias);
      if (!found.isEmpty()) {
        return found.get(0).created();
      }
      Certificate certificate = certificate(alias);
      return certificate instanceof X509Certificate x509 ? x509.getNotBefore() : null;
    } catch (Exception e) {
      failures.record("getCreationDate", e);
      throw e;
    }
  }

  @Override
  public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain)
      throws KeyStoreException {
    try {
      setter.set(alias, key, chain);
    } catch (Exception e) {
      failures.record("setKeyEntry", e);
      throw e;
    }
  }

  @Override
  public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) {
    throw failures.record(
        "setKeyEntry",
        Refusal.of(
            "unsupported-algorithm",
            "setKeyEntry with bytes",
            KeyStoreEntrySetter.work(alias),
            new UnsupportedOperationException(
                "A CloudHSM keystore takes keys as objects, not as encrypted bytes: use setKeyEntry with a Key.")));
  }

  @Override
  public void engineSetEntry(
      String alias, KeyStore.Entry entry, KeyStore.ProtectionParameter protection)
      throws KeyStoreException {
    try {
      if (entry instanceof KeyStore.PrivateKeyEntry pair) {
        setter.set(alias, pair.getPrivateKey(), pair.getCertificateChain());
      } else if (entry instanceof KeyStore.SecretKeyEntry secret) {
        setter.set(alias, secret.getSecretKey(), null);
      } else if (entry instanceof KeyStore.TrustedCertificateEntry trusted) {
        setCertificate(alias, trusted.getTrustedCertificate());
      } else {
        throw Refusal.ofAnyProvider(
            new KeyStoreException(
                "A CloudHSM keystore has no entries of " + Quoting.type(entry) + "."));
      }
    } catch (Exception e) {
      failures.record("setEntry", e);
      throw e;
    }
  }

  @Override
  public void engineSetCertificateEntry(String alias, Certificate certificate)
      throws KeyStoreException {
    try {
      setCertificate(alias, certificate);
    } catch (Exception e) {
      failures.record("setCertificateEntry", e);
      throw e;
    }
  }

  private void setCertificate(String alias, Certificate certificate) throws KeyStoreException {
    setter.requireFree(alias);
    certificates.put(alias, false, List.of(certificate));
  }

  @Override
  public void engineDeleteEntry(String alias) throws KeyStoreException {
    try {
      delete(alias);
    } catch (Exception e) {
      failures.record("deleteEntry", e);
      throw e;
    }
  }

  private void delete(String alias) throws KeyStoreException {
    // A public key stays without a refusal: nobody has seen AWS refuse that.
    List<KeyStoreEntry> found = find(alias);
    List<Certificate> inFile = certificates.chain(alias);
    boolean certificateOfNoKey =
        !inFile.isEmpty() && found.stream().noneMatch(key -> key.isCertifiedBy(inFile));

    if (!found.isEmpty() && !certificateOfNoKey) {
      KeyStoreEntry key = found.get(0);
      // A command does not see the session keys of a program.
      String command =
          key.isPersistent() ? "`hsmbridge key delete " + key.filter() + "`, or with " : "";
      throw Refusal.of(
          "refused-entry",
          "deleteEntry",
          Work.NONE,
          new KeyStoreException(
              "The keystore never destroys HSM keys. Remove \""
                  + Quoting.printable(alias)
                  + "\" with "
                  + command
                  + "Destroyable.destroy() of the key object."));
    }

    certificates.put(alias, false, List.of());
  }

  /** Returns the private and secret keys with a label. */
  private List<KeyStoreEntry> find(String alias) {
    return unchecked(() -> keys.find(alias));
  }

  /** Returns the keys with a label, where AWS's keystore would ask the cluster for them. */
  private List<KeyStoreEntry> searchForProgram(String alias) {
    List<KeyStoreEntry> found = withLabel(alias);
    // KeyStoreWithAttributes asks for the empty alias, to learn whether the keystore is loaded.
    if (!alias.isEmpty()) {
      connection
          .observer()
          .searched(alias, found.stream().mapToLong(KeyStoreEntry::handle).toArray());
    }
    return found;
  }

  private List<KeyStoreEntry> withLabel(String alias) {
    return unchecked(() -> keys.keys(alias));
  }

  /**
   * Returns the private and secret keys with a label or, if nothing else has the alias, the public
   * keys.
   */
  private List<KeyStoreEntry> keysOfEntry(String alias) {
    List<KeyStoreEntry> all = searchForProgram(alias);
    List<KeyStoreEntry> others = all.stream().filter(key -> !key.isPublicKey()).toList();
    return others.isEmpty() && certificates.chain(alias).isEmpty() ? all : others;
  }

  /**
   * Finds a key's chain under its label, as AWS's keystore does. Failing that, it takes the key's
   * chain under another alias, so that a renamed key goes on signing, and records the difference.
   */
  private List<Certificate> chainOf(String alias, List<KeyStoreEntry> found) {
    List<Certificate> own = certificates.chain(alias);
    if (found.stream().anyMatch(key -> key.isCertifiedBy(own))) {
      return own;
    }

    for (KeyStoreEntry key : found) {
      Optional<String> other = certificates.aliasOf(key);
      if (other.isPresent()) {
        noteOtherAlias(key, other.get());
        return certificates.chain(other.get());
      }
    }
    return List.of();
  }

  /**
   * Records a chain under another alias. A program that goes through all aliases, as JSSE does,
   * would just skip this key with AWS, so there it counts only once the key is used.
   */
  private void noteOtherAlias(KeyStoreEntry key, String other) {
    // PKCS#12 keystores ignore the case of an alias, and the JDK's writes it in lower case.
    if (other.equalsIgnoreCase(key.label())) {
      return;
    }

    if (isListed) {
      Connection own = connection; // the observer must not keep this keystore
      own.observer().whenUsed(key.handle(), () -> recordIfStillLabelled(own, key));
    } else {
      recordOtherAlias(connection, key);
    }
  }

  /** The key may have got the right label since. */
  private static void recordIfStillLabelled(Connection connection, KeyStoreEntry listed) {
    if (mayHaveSameLabel(connection, listed)) {
      recordOtherAlias(connection, listed);
    }
  }

  private static boolean mayHaveSameLabel(Connection connection, KeyStoreEntry listed) {
    try {
      return KeyStoreEntry.readExisting(connection.engine(), listed.handle()).stream()
          .anyMatch(key -> key.label().equals(listed.label()));
    } catch (HsmException e) {
      // The program has not asked for this read, so it must not fail by it. The finding stays.
      return true;
    }
  }

  private static void recordOtherAlias(Connection connection, KeyStoreEntry key) {
    connection.recordFinding("certificate-of-other-alias", Quoting.printable(key.label()));
  }

  private static <T> T unchecked(Supplier<T> call) {
    try {
      return call.get();
    } catch (HsmException e) {
      throw ExceptionMapping.unchecked(e);
    }
  }
}
