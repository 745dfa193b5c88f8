package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.SecretKey;

@Fact(
    summary = "The bytes of a secret key cannot be read unless the provider is configured for it.",
    source = "documented, user guide, \"Key extraction using JCE\"",
    prints = "null true")
final class SecretKeyHasNoBytes implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();

    return () -> key.getFormat() + " " + (key.getEncoded() == null);
  }
}
