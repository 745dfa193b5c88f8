package io.hsmbridge.spi;

/**
 * A row of the table of services.
 *
 * @param finding the one that each use of the algorithm is; null if AWS has it
 */
record ServiceRow(Algorithm algorithm, String finding) {

  /** Returns the finding that a request by one of the names is; null if AWS has that name. */
  String findingOf(String name) {
    if (finding != null) {
      return finding;
    }
    // AWS documents both EdDSA and Ed25519.
    if (name.equalsIgnoreCase(algorithm.name()) || name.equalsIgnoreCase("EdDSA")) {
      return null;
    }
    return name.contains(".") ? "names-by-oid" : "short-names";
  }
}
