package io.hsmbridge.spi;

import io.hsmbridge.caller.ServiceRequest;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.ProviderSelectionGuard;
import io.hsmbridge.software.Software;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.PublicKey;
import java.util.Set;

/**
 * Another provider's service for an algorithm that the HSM lacks, offered to JCA once more. That
 * provider gets an extractable key only on this attempt: {@link ProviderSelectionGuard} cannot see
 * the algorithm otherwise.
 */
final class FallbackService extends Provider.Service {

  private static final Set<String> WITH_KEY = Set.of("Cipher", "KeyAgreement", "Mac", "Signature");

  private final Provider.Service other;
  private final Connection connection;
  private final String requested;

  private FallbackService(Provider.Service other, Connection connection, String requested) {
    super(
        other.getProvider(),
        other.getType(),
        other.getAlgorithm(),
        other.getClassName(),
        null,
        null);
    this.other = other;
    this.connection = connection;
    this.requested = requested;
  }

  /**
   * Returns null if no other provider has the algorithm, or if the caller is not JCA's search of
   * all providers.
   */
  static Provider.Service of(Connection connection, String type, String algorithm) {
    // JCA also asks for parts of a transformation, such as AES//NoPadding, when the HSM has the
    // whole.
    boolean offered =
        WITH_KEY.contains(type)
            && !algorithm.contains("//")
            && ServiceRequest.isPutToAllProviders();

    return offered
        ? Software.service(type, algorithm)
            .map(other -> new FallbackService(other, connection, algorithm))
            .orElse(null)
        : null;
  }

  @Override
  public Object newInstance(Object constructorParameter) throws NoSuchAlgorithmException {
    return other.newInstance(constructorParameter);
  }

  @Override
  public boolean supportsParameter(Object parameter) {
    if (!(parameter instanceof HsmKey key)) {
      return false;
    }
    if (other.supportsParameter(key) && ProviderSelectionGuard.allowNextTry(getType(), key)) {
      return true;
    }

    if (key.belongsTo(connection) && !(key instanceof PublicKey)) {
      AlgorithmRequests.refuse(connection, getType(), requested);
    }
    return false;
  }
}
