package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An algorithm of the provider. It becomes a {@link ServiceRow} only by saying whether AWS has it.
 *
 * @param type such as {@code Signature}
 * @param aliases its other names, such as its object identifier
 */
record Algorithm(
    String type,
    String name,
    Factory factory,
    List<String> aliases,
    Map<String, String> attributes) {

  /** Creates the SPI of a service. */
  interface Factory {
    Object create(Connection connection) throws NoSuchAlgorithmException;
  }

  /** Object identifiers are also known with the prefix {@code OID.}, as in the JDK's providers. */
  static Algorithm of(String type, String name, Factory factory, String... aliases) {
    List<String> all = new ArrayList<>(List.of(aliases));
    for (String alias : aliases) {
      if (Character.isDigit(alias.charAt(0))) {
        all.add("OID." + alias);
      }
    }
    return new Algorithm(type, name, factory, all, Map.of());
  }

  /**
   * Says that AWS's provider has it. {@code test_guide_tables.py} compares that with AWS's lists.
   */
  ServiceRow inAws() {
    return new ServiceRow(this, null);
  }

  /**
   * Says that AWS's provider lacks it, so that its use is this finding of
   * docs/reference/findings.md.
   */
  ServiceRow notInAws(String finding) {
    return new ServiceRow(this, Objects.requireNonNull(finding));
  }
}
