package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Finds keys by label for a keystore. Caches the last result until the revision of the HSM's keys
 * changes.
 */
final class KeyStoreAliasLookup {

  /** The labels of the HSM's keys at one revision, sorted; a pair's label may be in both sets. */
  record Labels(String revision, Set<String> ofPrivateAndSecretKeys, Set<String> ofPublicKeys) {}

  private record Search(String revision, String label, List<KeyStoreEntry> keys) {}

  private final Connection connection;
  private volatile Labels labels = new Labels("", Set.of(), Set.of());
  private volatile Search lastSearch = new Search("", "", List.of());

  KeyStoreAliasLookup(Connection connection) {
    this.connection = connection;
  }

  /** Returns the private and secret keys with a label. */
  List<KeyStoreEntry> find(String label) {
    return keys(label).stream().filter(key -> !key.isPublicKey()).toList();
  }

  /** Returns the labels of all keys that the user sees. */
  Labels labels() {
    Engine engine = connection.engine();
    // Read before the labels, so that the next call notices changes that happen meanwhile.
    String revision = engine.revision();
    Labels cached = labels;
    if (!cached.revision.equals(revision)) {
      cached = new Labels(revision, read(engine::labels), read(engine::publicLabels));
      labels = cached;
    }
    return cached;
  }

  private static Set<String> read(Function<String, String[]> pageAfter) {
    Set<String> names = new TreeSet<>();
    String[] next = pageAfter.apply("");
    while (next.length > 0) {
      Collections.addAll(names, next);
      next = pageAfter.apply(next[next.length - 1]);
    }
    return Collections.unmodifiableSet(names);
  }

  /**
   * Returns all keys with a label; none if it is empty or invalid Unicode. Tools often repeat this
   * query.
   */
  List<KeyStoreEntry> keys(String label) {
    if (label.isEmpty() || !StandardCharsets.UTF_8.newEncoder().canEncode(label)) {
      return List.of();
    }
    Engine engine = connection.engine();
    String revision = engine.revision();
    Search cached = lastSearch;
    if (!cached.revision.equals(revision) || !cached.label.equals(label)) {
      cached = new Search(revision, label, search(engine, Map.of(Attributes.LABEL, label)));
      lastSearch = cached;
    }
    return cached.keys;
  }

  /** Returns the keys with these attributes. */
  List<KeyStoreEntry> search(Map<String, Object> template) {
    return search(connection.engine(), template);
  }

  private static List<KeyStoreEntry> search(Engine engine, Map<String, Object> template) {
    return KeyStoreEntry.readExisting(engine, engine.find(template));
  }
}
