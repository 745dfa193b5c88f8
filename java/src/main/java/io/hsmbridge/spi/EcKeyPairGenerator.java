package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.Curve;
import io.hsmbridge.text.AttributeValues;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/** Generates EC key pairs, by default on P-256. */
final class EcKeyPairGenerator extends HsmKeyPairGenerator {

  EcKeyPairGenerator(Connection connection) {
    super("EC", connection, Mechanisms.EC_KEY_PAIR_GEN);
    use(Curve.P256);
  }

  @Override
  void useSize(int bits) {
    use(
        Curve.ofSize(bits)
            .orElseThrow(
                () ->
                    Refusal.attach(
                        "unsupported-key",
                        "CURVE_NOT_SUPPORTED",
                        Work.GENERATE_PAIR,
                        new InvalidParameterException(Curve.unknown("of " + bits + " bits")))));
  }

  @Override
  void use(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (parameters instanceof NamedParameterSpec named) {
      use(Curve.ofName(named.getName()), "named " + named.getName());
    } else if (parameters instanceof ECParameterSpec domain) {
      use(Curve.ofParameters(domain), "with these parameters: " + domain);
    } else {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "An EC key pair needs an ECGenParameterSpec, an ECParameterSpec or a KeyPairAttributesMap."));
    }
  }

  /** Accepts Ed25519 too, if {@code EC_PARAMS} names it. */
  @Override
  void complete(Map<String, Object> ofPublic, Map<String, Object> ofPrivate)
      throws InvalidAlgorithmParameterException {
    byte[] curve = (byte[]) ofPublic.get(Attributes.EC_PARAMS);
    if (curve == null) {
      throw missingAttribute("EC", "EC_PARAMS", "its curve");
    }
    boolean edwards = Arrays.equals(curve, EcParams.EC_CURVE_ED25519);
    if (edwards) {
      AttributeTemplates.replaceEcWithEdwards(ofPublic);
      AttributeTemplates.replaceEcWithEdwards(ofPrivate);
    }
    setMechanism(edwards ? Mechanisms.EC_EDWARDS_KEY_PAIR_GEN : Mechanisms.EC_KEY_PAIR_GEN);
  }

  /** The engine names the curves, and does not know Java's constants for them. */
  @Override
  HsmException explained(HsmException refusal) {
    if (refusal.code() != ReturnCodes.CURVE_NOT_SUPPORTED) {
      return refusal;
    }
    return refusal.withAdvice(AttributeValues.CURVES);
  }

  private void use(Optional<Curve> curve, String description)
      throws InvalidAlgorithmParameterException {
    use(
        curve.orElseThrow(
            () ->
                Refusal.attach(
                    "unsupported-key",
                    "CURVE_NOT_SUPPORTED",
                    Work.GENERATE_PAIR,
                    new InvalidAlgorithmParameterException(Curve.unknown(description)))));
  }

  private void use(Curve curve) {
    setMechanism(Mechanisms.EC_KEY_PAIR_GEN);
    setTemplates(Map.of(Attributes.EC_PARAMS, curve.der()), Map.of());
  }
}
