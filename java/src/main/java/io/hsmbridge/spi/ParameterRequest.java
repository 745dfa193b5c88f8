package io.hsmbridge.spi;

import io.hsmbridge.caller.Place;
import io.hsmbridge.connection.Observer;
import io.hsmbridge.finding.Work;
import io.hsmbridge.software.OwnProvider;
import java.security.AlgorithmParameters;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;
import java.util.Optional;

/**
 * A request for this provider's {@code AlgorithmParameters}, which AWS's lacks.
 *
 * <p>The strict mode grants it, so a fallback never runs. What the provider can see is whether a
 * cipher needs the parameters. JCA hides their SPI, so the cipher asks them for this spec.
 */
record ParameterRequest(Work work) implements AlgorithmParameterSpec {

  static final String TYPE = "AlgorithmParameters";

  ParameterRequest(String name, Place place) {
    this(Work.request(TYPE, name + " " + place.hashCode()));
  }

  /** Returns the request that parameters have come from, if the program has made one. */
  static Optional<ParameterRequest> of(AlgorithmParameters parameters) {
    if (!(parameters.getProvider() instanceof OwnProvider)) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(parameters.getParameterSpec(ParameterRequest.class));
    } catch (InvalidParameterSpecException e) {
      throw new IllegalStateException("The provider's parameters know this spec.", e);
    }
  }

  /** Notes that a cipher has got these parameters, and could have done without them. */
  void wasReplaceable(Observer observer) {
    observer.askedForAlgorithm(work.key());
    observer.succeeded(work);
  }
}
