package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.interfaces.RSAPrivateCrtKey;

@Fact(
    summary = "An RSA private key exposes only its modulus and public exponent.",
    source = "documented, user guide, \"Key extraction using JCE\"",
    prints = "2048 65537 true true")
final class PrivateKeyHasNoBytes implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) hsm.rsaPair().getPrivate();

    return () ->
        "%d %d %b %b"
            .formatted(
                key.getModulus().bitLength(),
                key.getPublicExponent(),
                key.getPrivateExponent() == null,
                key.getEncoded() == null);
  }
}
