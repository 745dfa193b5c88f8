package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.Signature;

@Fact(
    summary = "NONEwithECDSA signs a digest that the program computed.",
    source = "documented, user guide, \"Supported mechanisms for JCE provider\"",
    prints = "true")
final class NoneWithEcdsa implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.ecPair();
    hsm.sign("SHA256withECDSA", keys.getPrivate(), new byte[16]);
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(new byte[16]);
    Signature verifying = Signature.getInstance("SHA256withECDSA", "SunEC");
    verifying.initVerify(keys.getPublic());
    verifying.update(new byte[16]);

    return () -> verifying.verify(hsm.sign("NONEwithECDSA", keys.getPrivate(), digest));
  }
}
