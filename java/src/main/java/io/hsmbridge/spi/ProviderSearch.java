package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.caller.ServiceRequest;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.DerivationSpec;
import io.hsmbridge.engine.Log;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.software.Software;
import java.security.KeyPairGeneratorSpi;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.PublicKey;
import java.security.spec.KeySpec;
import java.util.logging.Level;

/**
 * Generators and key factories for a program that names no provider.
 *
 * <p>After each exception, JCA moves such an object to the next provider for good. If all refuse,
 * it throws the first exception, which is usually the JDK's complaint about AWS's attribute maps.
 */
final class ProviderSearch {

  /** Creates the HSM's own SPI. */
  interface OwnSpi {
    /** {@code isNeeded} says that no other provider could do the work. */
    Object create(boolean isNeeded) throws NoSuchAlgorithmException;
  }

  private ProviderSearch() {}

  /** Returns whether JCA is asking for an SPI in such a search, and has other providers to try. */
  static boolean isUnderWay(String type, String algorithm) {
    // Listing the providers while the JDK is loading one would make it drop that one.
    return ServiceRequest.isTrial()
        && !JdkProviderLoader.isLoading()
        && Software.has(type, algorithm);
  }

  /** Returns the SPI for such a search. */
  static Object spi(Provider.Service service, String algorithm, OwnSpi own, Connection connection)
      throws NoSuchAlgorithmException {
    String type = service.getType();
    if (type.equals("KeyGenerator")) {
      return new FailoverKeyGenerator(
          () -> inSearch((HsmKeyGenerator) own.create(false)),
          new DeferredGenerator<>(
              service, connection, () -> inSearch((HsmKeyGenerator) own.create(true))));
    }

    if (type.equals("KeyPairGenerator")) {
      Provider.Service inSoftware = Software.service(type, algorithm).orElseThrow();
      return new FailoverPairGenerator(
          (KeyPairGeneratorSpi) inSoftware.newInstance(null),
          new DeferredGenerator<>(
              service, connection, () -> inSearch((HsmKeyPairGenerator) own.create(true))));
    }

    Object spi = own.create(false);
    if (spi instanceof FailoverFactory factory) {
      factory.failures().joinSearch();
      if (!ServiceRequest.isFirstTrial()) {
        factory.logRefusals();
      }
    }
    return spi;
  }

  private static HsmKeyGenerator inSearch(HsmKeyGenerator generator) {
    generator.failures.joinSearch();
    return generator;
  }

  private static HsmKeyPairGenerator inSearch(HsmKeyPairGenerator generator) {
    generator.failures.joinSearch();
    return generator;
  }

  /** Returns whether no other provider's factory can take a specification or a key. */
  static boolean needsHsm(Object given) {
    return given instanceof KeyAttributesMap
        || given instanceof DerivationSpec
        || given instanceof HsmKey && !(given instanceof PublicKey);
  }

  /** Logs a factory's refusal of a specification that only AWS's provider understands. */
  static void logRefusal(KeySpec spec, Exception refusal) {
    if (needsHsm(spec)) {
      Log.LOGGER.log(
          Level.WARNING,
          "CloudHSM has refused a key: {0} The exception may be that of another provider; pass"
              + " CloudHSM to getInstance to get this one.",
          refusal.getMessage());
    }
  }
}
