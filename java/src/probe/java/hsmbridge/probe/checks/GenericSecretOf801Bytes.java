package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.KeyGenerator;

@Fact(
    summary = "Generic secrets have 800 bytes at most.",
    source =
        "documented, user guide, \"Supported key types for JCE provider\"; the exception is that of JCA",
    prints = "InvalidParameterException…")
final class GenericSecretOf801Bytes implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", hsm.provider());
    generator.init(800 * 8);
    hsm.own(generator.generateKey());

    return Trial.of(
        () -> {
          generator.init(801 * 8);
          hsm.own(generator.generateKey());
        });
  }
}
