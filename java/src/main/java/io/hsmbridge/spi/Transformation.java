package io.hsmbridge.spi;

import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.SoftwareKeys;
import java.util.Set;
import javax.crypto.Cipher;

/**
 * A cipher's name, such as {@code AES/CBC/NoPadding}, its key algorithm, mechanism and {@link
 * Cipher} modes.
 */
record Transformation(String name, String keyAlgorithm, long mechanism, Set<Integer> modes) {

  static final Set<Integer> DATA = Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE);
  static final Set<Integer> KEYS = Set.of(Cipher.WRAP_MODE, Cipher.UNWRAP_MODE);
  static final Set<Integer> DATA_AND_UNWRAP =
      Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE, Cipher.UNWRAP_MODE);
  static final Set<Integer> ALL =
      Set.of(Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE, Cipher.WRAP_MODE, Cipher.UNWRAP_MODE);

  /** Returns the bytes of a block; 0 for RSA, which has none. */
  int blockSize() {
    return switch (keyAlgorithm) {
      case "AES" -> 16;
      case "DESede" -> 8;
      default -> 0;
    };
  }

  /**
   * Returns whether the cipher accepts a key algorithm. DESede has two names; CMS uses object
   * identifiers for AES.
   */
  boolean hasKeysFor(String algorithm) {
    return keyAlgorithm.equalsIgnoreCase(algorithm)
        || keyAlgorithm.equals("AES") && SoftwareKeys.isAesNumber(algorithm)
        || keyAlgorithm.equals("DESede") && "TripleDES".equalsIgnoreCase(algorithm);
  }

  /**
   * Refuses a mode that the cipher lacks, with the exception that {@link Cipher#init} documents for
   * it.
   */
  void requireMode(int mode, Work work) {
    if (!modes.contains(mode)) {
      throw Refusal.attach(
          "unsupported-algorithm",
          name + " to " + verb(mode),
          work,
          new UnsupportedOperationException(
              name
                  + " does not "
                  + verb(mode)
                  + "; it can "
                  + modes.stream()
                      .sorted()
                      .map(Transformation::verb)
                      .reduce((a, b) -> a + " and " + b)
                      .orElseThrow()
                  + "."));
    }
  }

  static boolean isEncrypting(int mode) {
    return mode == Cipher.ENCRYPT_MODE || mode == Cipher.WRAP_MODE;
  }

  static String verb(int mode) {
    return switch (mode) {
      case Cipher.ENCRYPT_MODE -> "encrypt";
      case Cipher.DECRYPT_MODE -> "decrypt";
      case Cipher.WRAP_MODE -> "wrap keys";
      default -> "unwrap keys";
    };
  }
}
