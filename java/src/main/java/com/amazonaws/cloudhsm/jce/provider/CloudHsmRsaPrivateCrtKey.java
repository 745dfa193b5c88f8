package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.ProviderSelectionGuard;
import java.math.BigInteger;
import java.security.interfaces.RSAPrivateCrtKey;
import java.util.Map;
import java.util.function.Function;

/**
 * An RSA private key in the HSM; the secret numbers are null unless the HSM returns the key in
 * clear.
 */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmRsaPrivateCrtKey extends HsmKey implements RSAPrivateCrtKey {

  private static final long serialVersionUID = 1L;

  private final transient BigInteger modulus;
  private final transient BigInteger publicExponent;

  CloudHsmRsaPrivateCrtKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("RSA", connection, handle, attributes);
    modulus = Values.integer(attributes, Attributes.MODULUS);
    publicExponent = Values.integer(attributes, Attributes.PUBLIC_EXPONENT);
  }

  /**
   * Throws an exception for other providers while JCA chooses one, see {@link
   * ProviderSelectionGuard}.
   */
  @Override
  public BigInteger getModulus() {
    ProviderSelectionGuard.check(this);
    noteRead();
    return modulus;
  }

  @Override
  public BigInteger getPublicExponent() {
    noteRead();
    return publicExponent;
  }

  @Override
  public BigInteger getPrivateExponent() {
    return secret(RSAPrivateCrtKey::getPrivateExponent);
  }

  @Override
  public BigInteger getPrimeP() {
    return secret(RSAPrivateCrtKey::getPrimeP);
  }

  @Override
  public BigInteger getPrimeQ() {
    return secret(RSAPrivateCrtKey::getPrimeQ);
  }

  @Override
  public BigInteger getPrimeExponentP() {
    return secret(RSAPrivateCrtKey::getPrimeExponentP);
  }

  @Override
  public BigInteger getPrimeExponentQ() {
    return secret(RSAPrivateCrtKey::getPrimeExponentQ);
  }

  @Override
  public BigInteger getCrtCoefficient() {
    return secret(RSAPrivateCrtKey::getCrtCoefficient);
  }

  private BigInteger secret(Function<RSAPrivateCrtKey, BigInteger> part) {
    return secretPart("RSA", RSAPrivateCrtKey.class, part);
  }
}
