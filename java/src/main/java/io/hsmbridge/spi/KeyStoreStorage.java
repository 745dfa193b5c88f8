package io.hsmbridge.spi;

import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Loads a keystore from a stream, and stores it: certificates in the file, and keys in the HSM. */
final class KeyStoreStorage {

  private static final int MAX_FILE_BYTES = 64 << 20;

  private final KeyStoreFile file;
  private final KeyStoreAliasLookup keys;
  private final KeyStoreEntrySetter setter;

  KeyStoreStorage(KeyStoreFile file, KeyStoreAliasLookup keys, KeyStoreEntrySetter setter) {
    this.file = file;
    this.keys = keys;
    this.setter = setter;
  }

  /** Replaces the certificates with those of the stream; null means none. */
  void load(InputStream stream, char[] password) throws IOException {
    setter.clearPending();
    file.read(stream == null ? null : content(stream), password);
    if (!file.lacksPassword()) {
      KeyStoreView.show(keys, file.chains());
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
  void store(OutputStream stream, char[] password) throws IOException {
    byte[] content = file.write(KeyStoreMerge.offer(file, password));
    if (stream == null && !file.chains().aliases().isEmpty()) {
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
}
