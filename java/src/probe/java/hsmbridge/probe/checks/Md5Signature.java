package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.Signature;

@Fact(
    summary = "Signatures with MD5 are not supported.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "NoSuchAlgorithmException…")
final class Md5Signature implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    Signature.getInstance("SHA256withRSA", hsm.provider());

    return Trial.of(() -> Signature.getInstance("MD5withRSA", hsm.provider()));
  }
}
