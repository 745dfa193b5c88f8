package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPairGenerator;
import java.security.spec.RSAKeyGenParameterSpec;

@Fact(
    summary = "The public exponent of a new RSA key is 65537 or more.",
    source = "inferred from the attributes of cloudhsm-cli, whose exponent is at least 65537",
    prints = "InvalidAlgorithmParameterException…")
final class RsaExponent3 implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", hsm.provider());
    generator.initialize(new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F4));
    hsm.own(generator.generateKeyPair());

    return Trial.of(
        () -> {
          generator.initialize(new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F0));
          hsm.own(generator.generateKeyPair());
        });
  }
}
