package io.hsmbridge.spi;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.text.Quoting;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import javax.crypto.SecretKey;

/** Answers the questions about a keystore's entries: its aliases, keys and certificates. */
final class KeyStoreEntryGetter {

  /** The entry of a public key, for which the JCA has no class. */
  private record PublicKeyEntry(PublicKey key) implements KeyStore.Entry {}

  private final Connection connection;
  private final KeyStoreAliasLookup keys;
  private final KeyStoreCertificates certificates;
  private final KeyStoreChainLookup chains;
  private volatile KeyOrigin origin = KeyOrigin.UNKNOWN;

  KeyStoreEntryGetter(
      Connection connection, KeyStoreAliasLookup keys, KeyStoreCertificates certificates) {
    this.connection = connection;
    this.keys = keys;
    this.certificates = certificates;
    this.chains = new KeyStoreChainLookup(connection, certificates);
  }

  /** Notes where the program loads the keystore, which a library may read on another thread. */
  void noteLoad() {
    origin = KeyOrigin.at(CallSite.current());
  }

  /** Returns the aliases to a program that may go through all of them. */
  Set<String> list() {
    chains.noteListing();
    return aliases();
  }

  /**
   * Lists public keys last, because Tomcat and others take the first key entry if no alias is
   * configured.
   */
  Set<String> aliases() {
    origin.enterThread();
    KeyStoreAliasLookup.Labels labels = unchecked(keys::labels);
    connection.observer().listed();

    Set<String> sorted = new TreeSet<>(labels.ofPrivateAndSecretKeys());
    sorted.addAll(certificates.aliases());

    Set<String> aliases = new LinkedHashSet<>(sorted);
    aliases.addAll(labels.ofPublicKeys());
    return aliases;
  }

  boolean contains(String alias) {
    return !certificates.chain(alias).isEmpty() || !searchForProgram(alias).isEmpty();
  }

  /**
   * A public key is a key entry if nothing else has its alias. All users see all public keys, and
   * JSSE reads every key entry: two public keys of others with one label must not stop it.
   */
  boolean isKeyEntry(String alias) {
    List<KeyStoreEntry> all = searchForProgram(alias);
    return all.stream().anyMatch(key -> !key.isPublicKey())
        || all.size() == 1 && certificates.chain(alias).isEmpty();
  }

  boolean isCertificateEntry(String alias) {
    return !certificates.chain(alias).isEmpty() && find(alias).isEmpty();
  }

  boolean isInstanceOf(String alias, Class<? extends KeyStore.Entry> entryClass) {
    if (entryClass == KeyStore.PrivateKeyEntry.class) {
      return find(alias).stream().anyMatch(KeyStoreEntry::isPrivateKey);
    }
    if (entryClass == KeyStore.SecretKeyEntry.class) {
      return find(alias).stream().anyMatch(key -> !key.isPrivateKey());
    }
    return entryClass == KeyStore.TrustedCertificateEntry.class && isCertificateEntry(alias);
  }

  Key key(String alias) throws UnrecoverableKeyException {
    List<KeyStoreEntry> all = withLabel(alias);
    Key key = onlyKeyIn(all, alias);
    if (!alias.isEmpty()) {
      connection.observer().lookedUp(alias, handlesOf(all), key);
    }
    return key;
  }

  private Key onlyKeyIn(List<KeyStoreEntry> all, String alias) throws UnrecoverableKeyException {
    List<KeyStoreEntry> entries = all.stream().filter(each -> !each.isPublicKey()).toList();
    List<KeyStoreEntry> found = entries.isEmpty() ? all : entries;
    if (found.size() > 1) {
      throw Refusal.attach(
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
    if (all.size() > 1 && JdkTools.NAME.isEmpty()) {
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
    KeyStoreEntrySetter.reportEcInTool(connection, key, ExceptionMapping::unchecked);
    return key;
  }

  private static String onlyOneKey(String alias) {
    return "KeyStore should return only one key for the provided alias " + Quoting.printable(alias);
  }

  KeyStore.Entry entry(String alias) throws KeyStoreException, UnrecoverableKeyException {
    Key key = isCertificateEntry(alias) ? null : key(alias);
    Certificate[] chain = certificateChain(alias);

    if (key instanceof PublicKey publicKey) {
      return new PublicKeyEntry(publicKey);
    }
    if (key instanceof SecretKey) {
      return new KeyStore.SecretKeyEntry((SecretKey) key);
    }
    if (key != null && chain == null) {
      String remedy =
          JdkTools.NAME.isEmpty()
              ? "Use getKey, or give it a certificate chain with setKeyEntry or `hsmbridge import`."
              : "Give it a certificate chain with `hsmbridge import`.";
      throw Refusal.ofThisProvider(
          "getEntry for a key without a certificate",
          new KeyStoreException(
              "The key \""
                  + Quoting.printable(alias)
                  + "\" has no certificate in this keystore, so it is no"
                  + " complete PrivateKeyEntry. "
                  + remedy));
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

  Certificate[] certificateChain(String alias) {
    List<Certificate> chain = chainOf(alias, find(alias));
    return chain.isEmpty() ? null : chain.toArray(new Certificate[0]);
  }

  private List<Certificate> chainOf(String alias, List<KeyStoreEntry> found) {
    origin.enterThread();
    List<Certificate> chain = chains.chainOf(alias, found);
    if (chain.isEmpty() && found.stream().anyMatch(KeyStoreEntry::isPrivateKey)) {
      connection.observer().foundNoCertificate(certificates.aliases().isEmpty());
    }
    return chain;
  }

  Certificate certificate(String alias) {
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

  String aliasOf(Certificate certificate) {
    return certificates.aliasOf(certificate);
  }

  Date creationDate(String alias) {
    List<KeyStoreEntry> found = keysOfEntry(alias);
    if (!found.isEmpty()) {
      return found.get(0).created();
    }
    Certificate certificate = certificate(alias);
    return certificate instanceof X509Certificate x509 ? x509.getNotBefore() : null;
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
      connection.observer().searched(alias, handlesOf(found));
    }
    return found;
  }

  static long[] handlesOf(List<KeyStoreEntry> entries) {
    return entries.stream().mapToLong(KeyStoreEntry::handle).toArray();
  }

  private List<KeyStoreEntry> withLabel(String alias) {
    origin.enterThread();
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

  private static <T> T unchecked(Supplier<T> call) {
    try {
      return call.get();
    } catch (HsmException e) {
      throw ExceptionMapping.unchecked(e);
    }
  }
}
