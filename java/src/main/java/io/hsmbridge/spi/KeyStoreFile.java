package io.hsmbridge.spi;

import io.hsmbridge.engine.Log;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javax.crypto.EncryptedPrivateKeyInfo;

/**
 * Reads and writes {@link KeyStoreCertificates} as a PKCS#12 file. {@code hsmbridge import} writes
 * with this class too.
 *
 * <p>An entry's name is its alias in hexadecimal UTF-8, which keeps the letter case. As with AWS,
 * the chain of a key is in a key entry, whose key is a {@link KeyStorePlaceholder}. If the JDK
 * cannot store a chain that way, and in older files, it is stored as trusted certificates named
 * {@code NAME}, {@code NAME.1} and so on.
 */
public final class KeyStoreFile {

  /** DER of the PKCS#7 type encryptedData, 1.2.840.113549.1.7.6. */
  private static final String ENCRYPTED_DATA =
      "\u0006\u0009\u002a\u0086\u0048\u0086\u00f7\r\u0001\u0007\u0006";

  /** The entries of the file; also the lock for reading and writing it. */
  private final KeyStoreCertificates chains = new KeyStoreCertificates();

  /**
   * The aliases of key entries that other programs wrote. Their keys may be important, so they are
   * kept.
   */
  private final Set<String> foreignKeys = new HashSet<>();

  /** The aliases whose placeholders, as earlier versions wrote them, can sign. */
  private final Set<String> outdated = new HashSet<>();

  /** The aliases of certificates that other programs wrote, and still look for by that name. */
  private final Set<String> plainNames = new HashSet<>();

  /** See {@link KeyStoreStrays#certificates}. They stay in the file until the user moves them. */
  private final Map<String, Certificate> strays = new LinkedHashMap<>();

  /** The keystore that was last read or written, or null, and whether PBES2 worked then. */
  private KeyStore last;

  private boolean lastHadPbes2;
  private boolean loadedWithoutPassword;

  /**
   * Returns whether hsmbridge wrote a file as a CloudHSM keystore, even if another program has
   * changed it since. It never throws. The password may be null or wrong; few files need it.
   */
  public static boolean hasMarks(byte[] content, char[] password) {
    return KeyStoreMarks.areIn(content, password);
  }

  public KeyStoreCertificates chains() {
    return chains;
  }

  /** Returns whether the file has certificates that were not read, for want of its password. */
  boolean lacksPassword() {
    synchronized (chains) {
      return loadedWithoutPassword;
    }
  }

  /** Replaces the chains with those of a file; null content means an empty keystore. */
  public void read(byte[] content, char[] password) throws IOException {
    synchronized (chains) {
      chains.reset(Map.of(), Set.of());
      foreignKeys.clear();
      outdated.clear();
      plainNames.clear();
      strays.clear();
      last = null;
      loadedWithoutPassword = false;
      if (content != null) {
        parse(content, password);
      }
    }
  }

  private void parse(byte[] content, char[] password) throws IOException {
    KeyStore file = JdkPkcs12.open(content, password);

    Map<String, List<Certificate>> found = new LinkedHashMap<>();
    Set<String> keyAliases = new HashSet<>();
    try {
      KeyStoreStrays damage = new KeyStoreStrays(file, content, password);
      damage.refuseKeys();
      strays.putAll(damage.certificates());

      Set<String> names = new TreeSet<>(Collections.list(file.aliases()));
      names.removeAll(strays.keySet());
      for (String name : names) {
        String alias = decode(name);
        if (file.isKeyEntry(name)) {
          keyAliases.add(alias);
        }
        List<Certificate> chain = chain(file, name);
        if (!chain.isEmpty() && !isInAnotherChain(file, name)) {
          found.put(alias, chain);
        }
        if (alias.equals(name) && chain.size() == 1) {
          plainNames.add(alias);
        }
      }
    } catch (KeyStoreException e) {
      throw new IOException("The certificates cannot be read: " + e.getMessage(), e);
    }

    if (file.getProvider() != JdkPkcs12.jdk()) {
      // The JDK names the issuers in a key's chain by their subjects, and BouncyCastle reads those
      // as aliases.
      keyAliases.stream()
          .flatMap(alias -> found.getOrDefault(alias, List.of()).stream().skip(1))
          .forEach(
              issuer ->
                  found.remove(((X509Certificate) issuer).getSubjectX500Principal().getName()));
    }

    chains.reset(found, keyAliases);
    foreignKeys.addAll(keyAliases);
    KeyStoreMarks.placeholders(content).forEach(name -> foreignKeys.remove(decode(name)));
    KeyStoreMarks.outdatedPlaceholders(content).forEach(name -> outdated.add(decode(name)));
    last = file;
    lastHadPbes2 = JdkPkcs12.hasPbes2();
    loadedWithoutPassword =
        password == null
            && new String(content, StandardCharsets.ISO_8859_1).contains(ENCRYPTED_DATA);
  }

  /**
   * Returns the alias for a name in the file; a name that another program wrote is the alias
   * itself.
   */
  static String decode(String name) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(HexFormat.of().parseHex(name)))
          .toString();
    } catch (IllegalArgumentException | CharacterCodingException e) {
      return name;
    }
  }

  /**
   * Distinguishes an alias from a name that only looks like hexadecimal, such as {@code 2025} for a
   * real key.
   */
  static boolean isText(String alias) {
    return alias.matches("[^ \\p{Cc}]\\P{Cc}*");
  }

  private static List<Certificate> chain(KeyStore file, String name) throws KeyStoreException {
    Certificate[] ofKey = file.isKeyEntry(name) ? file.getCertificateChain(name) : null;
    if (ofKey != null) {
      return List.of(ofKey);
    }
    List<Certificate> chain = new ArrayList<>();
    Certificate next = file.getCertificate(name);
    while (next != null) {
      chain.add(next);
      next = file.getCertificate(name + "." + chain.size());
    }
    return chain;
  }

  /**
   * Returns whether a certificate is in the chain of an alias; another program may call one {@code
   * 2024.1}.
   */
  private static boolean isInAnotherChain(KeyStore file, String name) throws KeyStoreException {
    return name.matches("[0-9a-f]+[.][0-9]+")
        && chain(file, name.substring(0, name.indexOf('.'))).contains(file.getCertificate(name));
  }

  /** Returns the file's content; without a password it has no key entries, and no protection. */
  public byte[] write(char[] password) throws IOException {
    synchronized (chains) {
      if (loadedWithoutPassword) {
        throw Refusal.ofThisProvider(
            "store after load without the password",
            new IOException(
                "The keystore was loaded without its password, so its certificates were not read and storing it would lose"
                    + " them. Load it again with the password."));
      }
      try {
        return KeyStoreMarks.inClear(encode(password), password);
      } catch (GeneralSecurityException e) {
        throw new IOException("The certificates cannot be written: " + e.getMessage(), e);
      }
    }
  }

  private byte[] encode(char[] password) throws GeneralSecurityException, IOException {
    foreignKeys.removeAll(chains.changed);
    plainNames.removeAll(chains.changed);
    boolean isUnprotected = password == null && foreignKeys.isEmpty();
    KeyStore file = isUnprotected ? JdkPkcs12.unprotected() : reusableKeyEntries(password);
    List<String> ownKeys = new ArrayList<>();
    for (String alias : chains.aliases()) {
      if ((file.isKeyEntry(name(alias)) || add(file, alias, password))
          && !foreignKeys.contains(alias)) {
        ownKeys.add(alias);
      }
    }

    for (Map.Entry<String, Certificate> stray : strays.entrySet()) {
      if (chains.aliasOf(stray.getValue()) == null) {
        file.setCertificateEntry(stray.getKey(), stray.getValue());
      }
    }

    ByteArrayOutputStream content = new ByteArrayOutputStream();
    file.store(content, password);
    last = file;
    lastHadPbes2 = JdkPkcs12.hasPbes2();
    chains.changed.clear();
    outdated.clear();

    // Readers rebuild a key's chain from all certificates, by name. If that changes it, store
    // trusted certificates.
    KeyStore reread = ownKeys.isEmpty() ? null : JdkPkcs12.open(content.toByteArray(), password);
    for (String alias : ownKeys) {
      if (!chain(reread, name(alias)).equals(chains.chain(alias))) {
        chains.put(alias, false, chains.chain(alias));
      }
    }
    return chains.changed.isEmpty() ? content.toByteArray() : encode(password);
  }

  /**
   * Returns a keystore with the key entries of others and, because encrypting is slow, our
   * unchanged ones.
   */
  private KeyStore reusableKeyEntries(char[] password)
      throws GeneralSecurityException, IOException {
    if (last == null
        || last.getProvider() != JdkPkcs12.jdk()
        || lastHadPbes2 && !JdkPkcs12.hasPbes2()) {
      KeyStore file = JdkPkcs12.empty();
      for (String alias : foreignKeys) {
        if (!(last.getKey(name(alias), password) instanceof PrivateKey key)
            || chains.chain(alias).isEmpty()) {
          throw Refusal.malfunction(
              new KeyStoreException(
                  "the entry \"" + name(alias) + "\" would be lost; register BouncyCastle last"));
        }
        KeyStore.Entry entry =
            new KeyStore.PrivateKeyEntry(key, chains.chain(alias).toArray(new Certificate[0]));
        file.setEntry(name(alias), entry, JdkPkcs12.protection(password));
      }
      return file;
    }

    Set<String> kept = new HashSet<>();
    for (String alias : chains.aliases()) {
      if (!chains.changed.contains(alias)
          && !foreignKeys.contains(alias)
          && !outdated.contains(alias)
          && last.isKeyEntry(name(alias))) {
        kept.add(alias);
      }
    }
    if (kept.stream().limit(1).noneMatch(alias -> canDecrypt(alias, password))) {
      kept.clear();
    }
    kept.addAll(foreignKeys);
    if (kept.isEmpty()) {
      return JdkPkcs12.empty();
    }

    for (String name : Collections.list(last.aliases())) {
      if (!last.isKeyEntry(name) || !kept.contains(decode(name))) {
        // Emptied first: the JDK counts a shared issuer once, subtracts it for each chain, and at
        // zero stores none.
        last.setKeyEntry(name, new EncryptedPrivateKeyInfo("DES", new byte[1]).getEncoded(), null);
        last.deleteEntry(name);
      }
    }
    return last;
  }

  /** Adds the chain of an alias to a file; returns whether it became a key entry. */
  private boolean add(KeyStore file, String alias, char[] password)
      throws GeneralSecurityException {
    Certificate[] chain = chains.chain(alias).toArray(new Certificate[0]);
    if (plainNames.contains(alias)) {
      file.setCertificateEntry(alias, chain[0]);
      return false;
    }
    if (chains.isKeyAlias(alias) && isText(alias) && password != null) {
      try {
        Set<KeyStore.Entry.Attribute> mark = KeyStoreMarks.forPlaceholder(name(alias));
        PrivateKey placeholder = KeyStorePlaceholder.of(chain[0].getPublicKey());
        KeyStore.Entry entry = new KeyStore.PrivateKeyEntry(placeholder, chain, mark);
        file.setEntry(name(alias), entry, JdkPkcs12.protection(password));
        return true;
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        Log.LOGGER.fine(
            () ->
                "The JDK makes no key entry for "
                    + Quoting.printable(alias)
                    + ": "
                    + Quoting.reason(e));
      }
    }

    for (int i = 0; i < chain.length; i++) {
      KeyStore.Entry entry =
          new KeyStore.TrustedCertificateEntry(chain[i], KeyStoreMarks.forCertificate());
      file.setEntry(name(alias) + (i == 0 ? "" : "." + i), entry, null);
    }
    return false;
  }

  private boolean canDecrypt(String alias, char[] password) {
    try {
      return password != null && last.getKey(name(alias), password) != null;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static String name(String alias) {
    return HexFormat.of().formatHex(alias.getBytes(StandardCharsets.UTF_8));
  }
}
