package io.hsmbridge.spi;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.JvmFindings;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.HsmPublicKey;
import io.hsmbridge.key.SoftwareKeys;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.text.Quoting;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import javax.crypto.SecretKey;

/**
 * Changes a keystore's entries. It labels keys of the HSM with their alias, and imports software
 * keys.
 */
final class KeyStoreEntrySetter {

  private final Connection connection;
  private final KeyStoreAliasLookup keys;
  private final KeyStoreCertificates certificates;
  private final Set<Long> toPersist = new LinkedHashSet<>();

  KeyStoreEntrySetter(
      Connection connection, KeyStoreAliasLookup keys, KeyStoreCertificates certificates) {
    this.connection = connection;
    this.keys = keys;
    this.certificates = certificates;
  }

  /** Returns the work of giving an alias its key. */
  static Work work(String alias) {
    return Work.request("setKeyEntry", alias);
  }

  synchronized void set(String alias, Key key, Certificate[] chain) throws KeyStoreException {
    if (key instanceof PrivateKey && (chain == null || chain.length == 0)) {
      throw Refusal.ofAnyProvider(
          new KeyStoreException("In a keystore, a private key needs a certificate chain."));
    }
    if (alias.isEmpty()) {
      throw Refusal.ofThisProvider(
          "an empty alias",
          new KeyStoreException("A key needs an alias, which becomes its label in the HSM."));
    }
    reportEcInTool(connection, key, KeyStoreEntrySetter::toKeyStoreException);

    try {
      if (!(key instanceof HsmKey own)) {
        importKey(alias, key, chain);
      } else if (key instanceof HsmPublicKey) {
        throw Refusal.ofAnyProvider(
            new KeyStoreException(
                "A keystore holds private and secret keys, not the " + key + "."));
      } else if (!own.belongsTo(connection)) {
        throw Refusal.ofThisProvider(
            "a key of another provider instance",
            new KeyStoreException("The " + key + " was made through another provider instance."));
      } else {
        setOwn(alias, own, chain);
        own.noteWork("KeyStore");
      }
    } catch (HsmException e) {
      throw ExceptionMapping.keyStore(e);
    }

    if (chain != null && chain.length > 0) {
      certificates.put(alias, key instanceof PrivateKey, List.of(chain));
    }
    connection.observer().succeeded(work(alias));

    if (JdkTools.NAME.equals("keytool") && JdkTools.isChangingKeyPassword()) {
      System.err.println(
          "Warning: -keypasswd changes nothing. The key \""
              + Quoting.printable(alias)
              + "\" has no password of its own: the crypto user's login protects it. Change that"
              + " with `cloudhsm-cli user change-password`, or the file's password with"
              + " -storepasswd.");
    }
  }

  void setEntry(String alias, KeyStore.Entry entry) throws KeyStoreException {
    if (entry instanceof KeyStore.PrivateKeyEntry pair) {
      set(alias, pair.getPrivateKey(), pair.getCertificateChain());
    } else if (entry instanceof KeyStore.SecretKeyEntry secret) {
      set(alias, secret.getSecretKey(), null);
    } else if (entry instanceof KeyStore.TrustedCertificateEntry trusted) {
      setCertificate(alias, trusted.getTrustedCertificate());
    } else {
      throw Refusal.ofAnyProvider(
          new KeyStoreException(
              "A CloudHSM keystore has no entries of " + Quoting.type(entry) + "."));
    }
  }

  void setCertificate(String alias, Certificate certificate) throws KeyStoreException {
    requireFree(alias);
    certificates.put(alias, false, List.of(certificate));
  }

  /** Removes certificates, and refuses to remove a key. */
  void delete(String alias) throws KeyStoreException {
    // A public key stays without a refusal: nobody has seen AWS refuse that.
    List<KeyStoreEntry> found = findOrFail(alias);
    List<Certificate> inFile = certificates.chain(alias);
    boolean certificateOfNoKey =
        !inFile.isEmpty() && found.stream().noneMatch(key -> key.isCertifiedBy(inFile));

    if (!found.isEmpty() && !certificateOfNoKey) {
      KeyStoreEntry key = found.get(0);
      throw Refusal.attach(
          "refused-entry",
          "deleteEntry",
          Work.NONE,
          new KeyStoreException(
              "The keystore never destroys HSM keys. Remove \""
                  + Quoting.printable(alias)
                  + "\" with "
                  + howToDestroy(key)
                  + "."));
    }

    certificates.put(alias, false, List.of());
  }

  /** A command does not see the session keys of a program, and a user of keytool has no code. */
  private static String howToDestroy(KeyStoreEntry key) {
    String inCode = "Destroyable.destroy() of the key object";
    if (!key.isPersistent()) {
      return inCode;
    }
    String command = "`hsmbridge key delete " + key.filter() + "`";
    return JdkTools.NAME.isEmpty() ? command + ", or with " + inCode : command;
  }

  private List<KeyStoreEntry> findOrFail(String alias) {
    try {
      return keys.find(alias);
    } catch (HsmException e) {
      throw ExceptionMapping.unchecked(e);
    }
  }

  static <E extends Exception> void reportEcInTool(
      Connection connection, Key key, Function<HsmException, E> exception) throws E {
    if (!JdkTools.NAME.isEmpty() && key instanceof ECPrivateKey) {
      connection.recordFinding("keytool-ec", JdkTools.NAME, exception);
    }
  }

  private void persistLater(long handle) {
    toPersist.add(handle);
    connection.observer().addedEntry(handle);
  }

  synchronized void clearPending() {
    toPersist.clear();
  }

  /** Makes the added keys persistent, except those that were destroyed meanwhile. */
  synchronized void persist() {
    for (Long handle : List.copyOf(toPersist)) {
      try {
        connection.engine().setAttributes(handle, Map.of(Attributes.TOKEN, true));
        connection.observer().madeKey(CallSite.current().place());
      } catch (HsmException e) {
        if (e.code() != ReturnCodes.OBJECT_HANDLE_INVALID) {
          throw e;
        }
      }
      toPersist.remove(handle);
      connection.observer().settledEntry(handle);
    }
  }

  /** Refuses an alias in use; that of a public key only in the strict mode. */
  private void requireFree(String alias) throws KeyStoreException {
    boolean isOfPublicKey;
    try {
      if (!keys.find(alias).isEmpty()) {
        throw inUse(alias, "a key in the HSM");
      }
      isOfPublicKey = !keys.keys(alias).isEmpty();
    } catch (HsmException e) {
      throw ExceptionMapping.keyStore(e);
    }
    if (!certificates.chain(alias).isEmpty()) {
      throw inUse(alias, "a certificate");
    }
    if (isOfPublicKey) {
      connection.recordFinding("alias-of-public-key", "", KeyStoreEntrySetter::toKeyStoreException);
    }
  }

  private void setOwn(String alias, HsmKey key, Certificate[] chain) throws KeyStoreException {
    KeyStoreEntry entry =
        new KeyStoreEntry(key.handle(), connection.engine().attributes(key.handle()));
    requireCertificate(entry, "the " + key, chain);

    String label = entry.label();
    if (label.isEmpty()) {
      requireFree(alias);
      reportTypeInKeytool(key);
      String finding = JvmFindings.generatesForKeytool ? "keytool-inside" : "key-without-label";
      connection.recordFinding(
          finding, Quoting.printable(alias), KeyStoreEntrySetter::toKeyStoreException);
      key.relabel(alias);
    } else if (!label.equals(alias)) {
      // A command does not see the session keys of a program.
      String other =
          entry.isPersistent()
              ? "rename it with `hsmbridge key set-attribute "
                  + entry.filter()
                  + " --name label --value "
                  + Quoting.forShell(alias)
                  + "`."
              : "generate it with the alias as its label.";
      // A new label alone would leave the certificates under the old alias.
      if (JdkTools.NAME.equals("keytool") && !Locator.isHosted()) {
        other = "run `hsmbridge keytool -changealias`, which prints the steps to rename a key.";
      }
      throw Refusal.attach(
          "refused-entry",
          "setKeyEntry",
          Work.NONE,
          new KeyStoreException(
              "The given alias \""
                  + Quoting.printable(alias)
                  + "\" does not match label \""
                  + Quoting.printable(label)
                  + "\". Use the key's label as the alias, or "
                  + other));
    } else {
      requireOnly(alias, entry);
      // A private key may get a new chain: keytool makes the same call when it imports a CA's
      // reply.
      if (!entry.isPrivateKey() && toPersist.contains(key.handle())) {
        connection.recordFinding(
            "entry-twice", Quoting.printable(alias), KeyStoreEntrySetter::toKeyStoreException);
      }
    }

    if (!entry.isPersistent()) {
      persistLater(entry.handle());
    }
  }

  private static void requireCertificate(KeyStoreEntry entry, String key, Certificate[] chain)
      throws KeyStoreException {
    if (entry.isPrivateKey() && !entry.isCertifiedBy(Arrays.asList(chain))) {
      throw Refusal.ofThisProvider(
          "another key's certificate",
          new KeyStoreException(
              "The first certificate of the chain does not belong to " + key + "."));
    }
  }

  /** Refuses an alias that another key or certificate has too. */
  private void requireOnly(String alias, KeyStoreEntry entry) throws KeyStoreException {
    if (keys.find(alias).stream().anyMatch(other -> other.handle() != entry.handle())) {
      throw inUse(alias, "another key in the HSM");
    }
    if (!certificates.chain(alias).isEmpty() && !entry.isCertifiedBy(certificates.chain(alias))) {
      throw inUse(alias, "a certificate that does not belong to the key");
    }
  }

  private void importKey(String alias, Key key, Certificate[] chain) throws KeyStoreException {
    requireFree(alias);
    reportTypeInKeytool(key);

    Engine engine = connection.engine();
    long handle;
    try {
      handle = SoftwareKeys.importKey(engine, key, Map.of(Attributes.LABEL, alias));
    } catch (InvalidKeyException e) {
      throw new KeyStoreException(e.getMessage(), e);
    }

    try {
      requireCertificate(
          new KeyStoreEntry(handle, engine.attributes(handle)), "the software key", chain);
    } catch (KeyStoreException e) {
      engine.destroy(handle);
      throw e;
    }

    persistLater(handle);
    System.err.println(
        "Warning: the key \""
            + Quoting.printable(alias)
            + "\" was generated in software and imported into the HSM, so"
            + " it has existed outside of it. To keep a key inside, generate it with `cloudhsm-cli` or with this"
            + " provider's "
            + (key instanceof PrivateKey ? "KeyPairGenerator" : "KeyGenerator")
            + ", with the alias as its label.");
  }

  /** Reports a new key of a type that keytool does not bring into AWS's HSM. */
  private void reportTypeInKeytool(Key key) throws KeyStoreException {
    if (!JdkTools.NAME.equals("keytool")) {
      return;
    }

    String algorithm = key.getAlgorithm();
    if (Long.valueOf(Attributes.TYPE_ML_DSA).equals(SoftwareKeys.PAIR_TYPES.get(algorithm))) {
      connection.recordFinding("keytool-ml-dsa", "", KeyStoreEntrySetter::toKeyStoreException);
    } else if (key instanceof SecretKey && !algorithm.matches("(?i)AES|DESede|TripleDES")) {
      connection.recordFinding(
          "keytool-other-secret", algorithm, KeyStoreEntrySetter::toKeyStoreException);
    }
  }

  private static KeyStoreException toKeyStoreException(HsmException refusal) {
    return new KeyStoreException(refusal.getMessage(), refusal);
  }

  private KeyStoreException inUse(String alias, String user) {
    return Refusal.attach(
        "refused-entry",
        "an alias in use",
        Work.NONE,
        new KeyStoreException(
            "The alias \""
                + Quoting.printable(alias)
                + "\" is in use by "
                + user
                + ". Choose another alias."));
  }
}
