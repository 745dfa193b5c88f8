package io.hsmbridge.spi;

import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The certificates of a keystore by alias: chains of keys, and trusted certificates. See {@link
 * KeyStoreFile}.
 */
public final class KeyStoreCertificates {

  private final Map<String, List<Certificate>> chains = new LinkedHashMap<>();
  private final Set<String> keyAliases = new HashSet<>();

  /** The aliases that were set or removed since the file was last read or written. */
  final Set<String> changed = new HashSet<>();

  /** The aliases by their public keys; null after a change, until it is needed. */
  private Map<ByteBuffer, String> byKey;

  /** Replaces all entries. */
  synchronized void reset(Map<String, List<Certificate>> newChains, Set<String> newKeyAliases) {
    chains.clear();
    chains.putAll(newChains);
    keyAliases.clear();
    keyAliases.addAll(newKeyAliases);
    changed.clear();
    byKey = null;
  }

  /** Returns the aliases that have certificates, in the order in which they were added. */
  public synchronized List<String> aliases() {
    return List.copyOf(chains.keySet());
  }

  /** Returns the chain of an alias; empty if there is none. */
  public synchronized List<Certificate> chain(String alias) {
    return chains.getOrDefault(alias, List.of());
  }

  synchronized boolean isKeyAlias(String alias) {
    return keyAliases.contains(alias);
  }

  /** Returns the first alias whose chain is for a private key; empty if there is none. */
  synchronized Optional<String> aliasOf(KeyStoreEntry key) {
    if (!key.isPrivateKey()) {
      return Optional.empty();
    }
    if (byKey == null) {
      byKey = new HashMap<>();
      chains.forEach((alias, chain) -> byKey.putIfAbsent(KeyStoreEntry.publicKeyOf(chain), alias));
    }
    return Optional.ofNullable(byKey.get(key.publicKey()));
  }

  /** Sets the chain of a key, or a trusted certificate; an empty chain removes the entry. */
  public synchronized void put(String alias, boolean ofKey, List<Certificate> chain) {
    chains.compute(alias, (same, before) -> chain.isEmpty() ? null : List.copyOf(chain));
    keyAliases.remove(alias);
    if (ofKey) {
      keyAliases.add(alias);
    }
    changed.add(alias);
    byKey = null;
  }

  /** Returns the first alias whose first certificate is this one, or null. */
  synchronized String aliasOf(Certificate certificate) {
    return chains.keySet().stream()
        .filter(alias -> chain(alias).get(0).equals(certificate))
        .findFirst()
        .orElse(null);
  }
}
