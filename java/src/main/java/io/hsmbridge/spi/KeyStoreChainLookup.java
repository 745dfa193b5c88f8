package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.text.Quoting;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Optional;

/** Finds the certificate chains of a keystore's keys, and records those that AWS would not find. */
final class KeyStoreChainLookup {

  private final Connection connection;
  private final KeyStoreCertificates certificates;
  private volatile boolean isListed;

  KeyStoreChainLookup(Connection connection, KeyStoreCertificates certificates) {
    this.connection = connection;
    this.certificates = certificates;
  }

  /** Notes that the program has asked for all aliases. */
  void noteListing() {
    isListed = true;
  }

  /**
   * Finds a key's chain under its label, as AWS's keystore does. Failing that, it takes the key's
   * chain under another alias, so that a renamed key goes on signing, and records the difference.
   */
  List<Certificate> chainOf(String alias, List<KeyStoreEntry> found) {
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
}
