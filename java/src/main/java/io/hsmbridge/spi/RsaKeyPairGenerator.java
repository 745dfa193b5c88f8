package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import java.math.BigInteger;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.Map;

/** Generates RSA key pairs, by default with 2048 bits. */
final class RsaKeyPairGenerator extends HsmKeyPairGenerator {

  RsaKeyPairGenerator(Connection connection) {
    super("RSA", connection, Mechanisms.RSA_PKCS_KEY_PAIR_GEN);
    use(2048, RSAKeyGenParameterSpec.F4);
  }

  @Override
  void useSize(int bits) {
    use(bits, RSAKeyGenParameterSpec.F4);
    check(ExceptionMapping::generation);
  }

  @Override
  void use(AlgorithmParameterSpec parameters) throws InvalidAlgorithmParameterException {
    if (!(parameters instanceof RSAKeyGenParameterSpec spec)) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "An RSA key pair needs an RSAKeyGenParameterSpec or a KeyPairAttributesMap."));
    }
    if (spec.getKeyParams() != null) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "An RSA key pair of this HSM has no parameters of its own."));
    }
    if (spec.getPublicExponent().signum() < 0) { // the engine would read its bytes without the sign
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "The public exponent is a positive number, such as RSAKeyGenParameterSpec.F4."));
    }
    use(spec.getKeysize(), spec.getPublicExponent());
  }

  @Override
  void complete(Map<String, Object> ofPublic, Map<String, Object> ofPrivate)
      throws InvalidAlgorithmParameterException {
    if (!ofPublic.containsKey(Attributes.MODULUS_BITS)) {
      throw missingAttribute("RSA", "MODULUS_BITS", "the length of the modulus in bits");
    }
    onUse = () -> {};
    if (ofPublic.putIfAbsent(Attributes.PUBLIC_EXPONENT, RSAKeyGenParameterSpec.F4.toByteArray())
        == null) {
      onUse = () -> connection.recordFinding("rsa-without-exponent", "");
      onUse.run();
    }
  }

  private void use(int bits, BigInteger publicExponent) {
    Map<String, Object> ofPublic =
        Map.of(
            Attributes.MODULUS_BITS,
            (long) bits,
            Attributes.PUBLIC_EXPONENT,
            publicExponent.toByteArray());
    setTemplates(ofPublic, Map.of());
    onUse = () -> {};
  }
}
