package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.KeyGenerator;

@Fact(
    summary = "AWS generates AES keys of 128, 192 and 256 bits only.",
    source =
        "documented, user guide, \"Supported key types for JCE provider\"; the exception is that of JCA",
    prints = "InvalidParameterException…")
final class AesKeyOf64Bits implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", hsm.provider());
    generator.init(128);
    hsm.own(generator.generateKey());

    return Trial.of(
        () -> {
          generator.init(64);
          hsm.own(generator.generateKey());
        });
  }
}
