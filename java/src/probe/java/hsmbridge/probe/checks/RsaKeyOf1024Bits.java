package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPairGenerator;

@Fact(
    summary = "RSA keys have 2048 bits or more.",
    source =
        "documented, user guide, \"Supported key types for JCE provider\"; the exception is that of JCA",
    prints = "InvalidParameterException…")
final class RsaKeyOf1024Bits implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", hsm.provider());
    generator.initialize(2048);
    hsm.own(generator.generateKeyPair());

    return Trial.of(
        () -> {
          generator.initialize(1024);
          hsm.own(generator.generateKeyPair());
        });
  }
}
