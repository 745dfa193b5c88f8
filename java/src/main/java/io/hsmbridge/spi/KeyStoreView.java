package io.hsmbridge.spi;

import io.hsmbridge.engine.Attributes;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A loaded keystore, for the host that explains the errors of keytool and jarsigner. Unlike the
 * keystore's own methods, these record no finding.
 */
public final class KeyStoreView {

  private static volatile Consumer<KeyStoreView> listener = view -> {};

  private final KeyStoreAliasLookup keys;
  private final KeyStoreCertificates certificates;

  /**
   * A key of the HSM.
   *
   * @param filter the option that selects it in a command
   * @param isCertified whether the file has its certificate, under any alias
   */
  public record Key(Map<String, Object> attributes, String filter, boolean isCertified) {}

  private KeyStoreView(KeyStoreAliasLookup keys, KeyStoreCertificates certificates) {
    this.keys = keys;
    this.certificates = certificates;
  }

  /** Has each keystore of this JVM shown to a listener, once its certificates are read. */
  public static void listen(Consumer<KeyStoreView> newListener) {
    listener = newListener;
  }

  static void show(KeyStoreAliasLookup keys, KeyStoreCertificates certificates) {
    listener.accept(new KeyStoreView(keys, certificates));
  }

  /** Returns the public key of a certificate, for {@link #withPublicKey}. */
  public static byte[] publicKeyOf(Certificate certificate) {
    return KeyStoreEntry.publicKeyInfo(certificate);
  }

  public List<Key> withLabel(String label) {
    return describe(keys.keys(label));
  }

  public List<Key> ofClass(long objectClass) {
    return describe(keys.search(Map.of(Attributes.CLASS, objectClass)));
  }

  public List<Key> withPublicKey(byte[] info) {
    return describe(keys.search(Map.of(Attributes.PUBLIC_KEY_INFO, info)));
  }

  public List<Certificate> chain(String alias) {
    return certificates.chain(alias);
  }

  private List<Key> describe(List<KeyStoreEntry> found) {
    return found.stream()
        .map(key -> new Key(key.attributes(), key.filter(), certificates.aliasOf(key).isPresent()))
        .toList();
  }
}
