package io.hsmbridge.finding;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.zip.CRC32;

/**
 * What a call was meant to do, so that the engine can see the program do it in another way.
 *
 * @param operation such as {@code encrypt}; docs/development/protocol.md lists them
 * @param key the handle of the key that it uses, or 0
 * @param data the engine's fingerprint of its data or of a new key's label; 0 if it is not known
 */
public record Work(String operation, long key, long data) {

  private static final long NO_LABEL = 1L << Integer.SIZE;
  private static final String REQUEST = "getInstance";

  /** A call that has no other way. */
  public static final Work NONE = new Work("", 0);

  public static final Work IMPORT = new Work("import", 0);
  public static final Work GENERATE = new Work("generate", 0, NO_LABEL);
  public static final Work GENERATE_PAIR = new Work("generate_pair", 0, NO_LABEL);
  public static final Work LOGIN = request("login", null);

  /** Describes a call that is refused before it has its data. */
  public Work(String operation, long key) {
    this(operation, key, 0);
  }

  /** Returns the import of a key's value, with the fingerprint that the engine computes for it. */
  public static Work importOf(byte[] value) {
    return IMPORT.with(value);
  }

  /**
   * Returns a call whose success only the provider can recognise; it then tells its {@code
   * Observer}. The engine treats it as a request for an algorithm with a family of its own, so the
   * fallback may come later, in any thread.
   *
   * @param subject what the fallback must have in common with the call, such as an alias; or null
   */
  public static Work request(String call, Object subject) {
    String text = String.join(" ", call, String.valueOf(subject));
    return new Work(REQUEST, fingerprint(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns whether this is a {@link #request}, or one for an algorithm. */
  public boolean isRequest() {
    return operation.equals(REQUEST);
  }

  /** Returns this work with its data, which may be null. */
  public Work with(byte[] bytes) {
    return bytes == null ? this : new Work(operation, key, fingerprint(bytes));
  }

  private static long fingerprint(byte[] bytes) {
    CRC32 checksum = new CRC32();
    checksum.update(bytes);
    return (bytes.length + 1L) << Integer.SIZE | checksum.getValue();
  }

  /** Returns the form that the protocol has. */
  public Map<String, Object> asMap() {
    return Map.of("operation", operation, "key", key, "data", data);
  }
}
