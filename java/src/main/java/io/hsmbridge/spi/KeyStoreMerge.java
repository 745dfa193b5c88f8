package io.hsmbridge.spi;

import io.hsmbridge.finding.Refusal;
import java.io.IOException;
import java.security.cert.Certificate;
import java.util.List;
import java.util.function.Function;

/**
 * A keystore that is about to be stored, for the host that runs keytool. Another command may have
 * changed the file since keytool read it. A keystore gets only streams, so only the host can tell.
 */
public final class KeyStoreMerge {

  private static volatile Function<KeyStoreMerge, String> listener = merge -> null;

  private final KeyStoreFile file;
  private char[] password;

  private record Change(String alias, boolean isOfKey, List<Certificate> chain) {}

  private KeyStoreMerge(KeyStoreFile file, char[] password) {
    this.file = file;
    this.password = password;
  }

  /**
   * Has each keystore of this JVM offered to a listener before it is stored. The listener returns
   * why it must not be stored, or null.
   */
  public static void listen(Function<KeyStoreMerge, String> newListener) {
    listener = newListener;
  }

  /** Returns the password to store the keystore with, or null for none. */
  static char[] offer(KeyStoreFile file, char[] password) throws IOException {
    KeyStoreMerge merge = new KeyStoreMerge(file, password);
    String reason = listener.apply(merge);
    if (reason != null) {
      throw Refusal.ofAnyProvider(new IOException(reason));
    }
    return merge.password;
  }

  /** Has the keystore stored without a password, which keytool does only for the type PKCS12. */
  public void dropPassword() {
    password = null;
  }

  /**
   * Moves the keystore's changes from the content that it was loaded from to a newer one. Null is a
   * file that does not exist.
   *
   * @return false if both have changed one alias, or if the password does not open both contents
   */
  public boolean apply(byte[] loaded, byte[] newer) {
    KeyStoreCertificates chains = file.chains();
    List<Change> changes =
        chains.changed.stream()
            .map(alias -> new Change(alias, chains.isKeyAlias(alias), chains.chain(alias)))
            .toList();

    KeyStoreFile original = new KeyStoreFile();
    try {
      original.read(loaded, password);
      file.read(newer, password);
    } catch (IOException e) {
      return false;
    }

    for (Change change : changes) {
      List<Certificate> present = chains.chain(change.alias());
      boolean isUntouched = present.equals(original.chains().chain(change.alias()));
      if (!isUntouched && !present.equals(change.chain())) {
        return false;
      }
      chains.put(change.alias(), change.isOfKey(), change.chain());
    }
    return true;
  }
}
