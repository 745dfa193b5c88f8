package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.util.Map;

/** Generates Ed25519 key pairs (RFC 8032). */
final class Ed25519KeyPairGenerator extends HsmKeyPairGenerator {

  private static final int BITS = 255;
  private static final Map<String, Object> CURVE =
      Map.of(Attributes.EC_PARAMS, EcParams.EC_CURVE_ED25519);

  Ed25519KeyPairGenerator(Connection connection) {
    super("Ed25519", connection, Mechanisms.EC_EDWARDS_KEY_PAIR_GEN);
    setTemplates(CURVE, Map.of());
  }

  @Override
  void useSize(int bits) {
    if (bits != BITS) {

      throw Refusal.attach(
          "unsupported-key",
          "CURVE_NOT_SUPPORTED",
          Work.GENERATE_PAIR,
          new InvalidParameterException("An Ed25519 key has 255 bits, not " + bits + "."));
    }
    setTemplates(CURVE, Map.of());
  }

  @Override
  void use(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    String name = parameters instanceof NamedParameterSpec named ? named.getName() : null;
    if (!"Ed25519".equalsIgnoreCase(name)) {

      throw Refusal.attach(
          "unsupported-key",
          "CURVE_NOT_SUPPORTED",
          Work.GENERATE_PAIR,
          new InvalidAlgorithmParameterException(
              "An Ed25519 key pair needs NamedParameterSpec.ED25519 or a KeyPairAttributesMap, not "
                  + (name == null ? "other parameters" : name)
                  + "."));
    }
    setTemplates(CURVE, Map.of());
  }

  @Override
  void complete(Map<String, Object> ofPublic, Map<String, Object> ofPrivate) {
    ofPublic.putIfAbsent(Attributes.EC_PARAMS, EcParams.EC_CURVE_ED25519);
    AttributeTemplates.replaceEcWithEdwards(ofPublic);
    AttributeTemplates.replaceEcWithEdwards(ofPrivate);
  }
}
