package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.ProviderSelectionGuard;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.util.Map;
import java.util.Optional;

/**
 * An Ed25519 private key in the HSM; its bytes are absent unless the HSM returns the key in clear.
 *
 * <p>Its algorithm is {@code EdDSA}, like that of the public keys in certificates, because {@code
 * KeyStore.PrivateKeyEntry} and JSSE compare the two.
 */
@SuppressWarnings("exports") // Programs never need to name the internal superclass.
public final class CloudHsmEdDSAPrivateKey extends HsmKey implements EdECPrivateKey {

  private static final long serialVersionUID = 1L;

  CloudHsmEdDSAPrivateKey(Connection connection, long handle, Map<String, Object> attributes) {
    super("EdDSA", connection, handle, attributes);
  }

  @Override
  public NamedParameterSpec getParams() {
    return NamedParameterSpec.ED25519;
  }

  @Override
  public Optional<byte[]> getBytes() {
    ProviderSelectionGuard.check(this);
    return Optional.ofNullable(
        secretPart("Ed25519", EdECPrivateKey.class, key -> key.getBytes().orElse(null)));
  }
}
