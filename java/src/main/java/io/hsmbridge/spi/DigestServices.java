package io.hsmbridge.spi;

import io.hsmbridge.engine.Hash;
import java.util.List;

/** Message digests. */
final class DigestServices {

  static final List<ServiceRow> ROWS =
      List.of(
          digest(Hash.SHA1, "SHA", "SHA1", "1.3.14.3.2.26").inAws(),
          digest(Hash.SHA224, "SHA224", "2.16.840.1.101.3.4.2.4").inAws(),
          digest(Hash.SHA256, "SHA256", "2.16.840.1.101.3.4.2.1").inAws(),
          digest(Hash.SHA384, "SHA384", "2.16.840.1.101.3.4.2.2").inAws(),
          digest(Hash.SHA512, "SHA512", "2.16.840.1.101.3.4.2.3").inAws());

  private DigestServices() {}

  private static Algorithm digest(Hash hash, String... aliases) {
    // Computed in this JVM, so that no data has to go to the HSM.
    return Algorithm.of(
        "MessageDigest", hash.standardName, connection -> hash.newDigest(), aliases);
  }
}
