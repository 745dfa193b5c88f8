package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A row of the table of services; aliases are other names of the algorithm, such as its object
 * identifier.
 */
record ServiceRow(
    String type,
    String algorithm,
    Factory factory,
    List<String> aliases,
    Map<String, String> attributes) {

  /** Creates the SPI of a service. */
  interface Factory {
    Object create(Connection connection) throws NoSuchAlgorithmException;
  }

  /** Object identifiers are also known with the prefix {@code OID.}, as in the JDK's providers. */
  static ServiceRow row(String type, String algorithm, Factory factory, String... aliases) {
    List<String> all = new ArrayList<>(List.of(aliases));
    for (String alias : aliases) {
      if (Character.isDigit(alias.charAt(0))) {
        all.add("OID." + alias);
      }
    }
    return new ServiceRow(type, algorithm, factory, all, Map.of());
  }

  /**
   * Returns the finding that a program uses when it requests this service by a name; null if AWS
   * has that name.
   */
  String finding(String name) {
    if (algorithm.endsWith("inP1363Format")) {
      return "ecdsa-p1363";
    }
    if (type.equals("AlgorithmParameters")) {
      return "algorithm-parameters";
    }
    if (algorithm.startsWith("ML-DSA-") && !type.equals("Signature")) {
      return "ml-dsa-set-names";
    }
    // AWS documents both EdDSA and Ed25519.
    if (name.equalsIgnoreCase(algorithm) || name.equalsIgnoreCase("EdDSA")) {
      return null;
    }
    return name.contains(".") ? "names-by-oid" : "short-names";
  }
}
