package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import java.security.Provider;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The table of all services; to add an algorithm, add a row. */
public final class Services {

  private static final ServiceRow RANDOM =
      new Algorithm(
              "SecureRandom",
              "AES-CTR-DRBG",
              HsmSecureRandom::new,
              List.of(),
              Map.of("ThreadSafe", "true"))
          .inAws();

  private static final List<ServiceRow> TABLE =
      Stream.of(
              KeyServices.ROWS,
              KeyServices.AGREEMENTS,
              CipherServices.ROWS,
              SignatureServices.ROWS,
              MacServices.ROWS,
              DigestServices.ROWS,
              List.of(RANDOM),
              ParameterServices.ROWS)
          .flatMap(List::stream)
          .toList();

  private Services() {}

  /** Creates the services of a provider. */
  public static Stream<Provider.Service> of(Provider provider, Connection connection) {
    return TABLE.stream()
        .map(row -> new ProviderService(provider, connection, row, row.algorithm().name()));
  }

  /**
   * Returns each {@code TYPE NAME} whose request is a finding; for null, each that AWS has. The
   * probe asks a cluster for them.
   */
  public static List<String> namesWith(String finding) {
    List<String> found = new ArrayList<>();
    for (ServiceRow row : TABLE) {
      Algorithm algorithm = row.algorithm();
      Stream.concat(Stream.of(algorithm.name()), algorithm.aliases().stream())
          .filter(name -> Objects.equals(finding, row.findingOf(name)))
          .forEach(name -> found.add(algorithm.type() + " " + name));
    }
    return found;
  }

  /**
   * Returns a service under the requested name or alias, or null if the strict mode hides it from
   * the caller or the provider cannot connect yet. For a missing service, see {@link
   * FallbackService}.
   */
  public static Provider.Service withName(
      Provider provider,
      Connection connection,
      Provider.Service service,
      String type,
      String name) {
    if (!connection.isUsable()) {
      return null;
    }
    if (service == null) {
      AlgorithmRequests.lacks(provider, connection, type, name);
      return FallbackService.of(connection, type, name);
    }
    if (service instanceof ProviderService own) {
      ProviderService named = own.withName(name);
      return named.isHiddenFromCaller() ? null : named;
    }
    return service;
  }
}
