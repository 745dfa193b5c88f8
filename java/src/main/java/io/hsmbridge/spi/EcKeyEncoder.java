package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.Curve;
import io.hsmbridge.text.AttributeValues;
import java.math.BigInteger;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Curve, point and scalar of EC keys (SEC 1, 3.2). */
final class EcKeyEncoder extends KeyEncoder {

  EcKeyEncoder() {
    super("EC", Attributes.TYPE_EC, List.of("EC", "ECDSA", "ECDH"));
  }

  /** Accepts Ed25519 too, if {@code EC_PARAMS} or {@code KEY_TYPE} names it. */
  @Override
  KeyEncoder forAttributes(KeyAttributesMap map) {
    boolean edwards =
        map.get(KeyAttribute.KEY_TYPE) == KeyType.EC_EDWARDS
            || map.get(KeyAttribute.EC_PARAMS) instanceof byte[] der
                && Arrays.equals(der, EcParams.EC_CURVE_ED25519);
    return edwards ? KeyEncoder.EDWARDS : this;
  }

  @Override
  byte[] publicKey(KeyAttributesMap map) throws InvalidKeySpecException {
    if (!(part(map, KeyAttribute.EC_POINT) instanceof ECPoint point)) {
      throw Refusal.attach(
          "refused-attribute",
          "EC_POINT",
          Work.IMPORT,
          new InvalidKeySpecException("EC_POINT of an EC key is an ECPoint, not a byte[]."));
    }
    return curve(map).publicKey(point);
  }

  @Override
  byte[] privateKey(KeyAttributesMap map) throws InvalidKeySpecException {
    return privateKey(
        new ECPrivateKeySpec(
            new BigInteger(1, bytes(map, KeyAttribute.VALUE)), curve(map).parameters()));
  }

  @Override
  byte[] publicKey(KeySpec spec) throws InvalidKeySpecException {
    return spec instanceof ECPublicKeySpec key
        ? require(Curve.ofParameters(key.getParams())).publicKey(key.getW())
        : super.publicKey(spec);
  }

  /** Checks the scalar: the JDK would cut one that is too long, and so change the key. */
  @Override
  byte[] privateKey(KeySpec spec) throws InvalidKeySpecException {
    if (spec instanceof ECPrivateKeySpec key) {
      BigInteger order = require(Curve.ofParameters(key.getParams())).parameters().getOrder();
      if (key.getS().signum() <= 0 || key.getS().compareTo(order) >= 0) {
        throw Refusal.ofAnyProvider(
            new InvalidKeySpecException(
                "The scalar of an EC key is from 1 to the order of its curve less 1."));
      }
    }
    return super.privateKey(spec);
  }

  private static Curve curve(KeyAttributesMap map) throws InvalidKeySpecException {
    Object given = part(map, KeyAttribute.EC_PARAMS);
    return require(
        given instanceof byte[] der
            ? Curve.ofEncoding(der)
            : Curve.ofParameters((ECParameterSpec) given),
        AttributeValues.CURVES);
  }

  private static Curve require(Optional<Curve> curve) throws InvalidKeySpecException {
    return require(curve, "");
  }

  private static Curve require(Optional<Curve> curve, String advice)
      throws InvalidKeySpecException {
    return curve.orElseThrow(
        () ->
            Refusal.attach(
                "unsupported-key",
                "CURVE_NOT_SUPPORTED",
                Work.IMPORT,
                new InvalidKeySpecException(Curve.unknown("with these parameters") + advice)));
  }
}
