package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.Signature;

@Fact(
    summary = "An ECDSA signature is DER, as with every provider: the JDK's own verifies it.",
    source = "documented, AWS's sample ECOperationsRunner",
    prints = "0x30, true")
final class EcdsaSignatureIsDer implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.ecPair();
    byte[] signature = hsm.sign("SHA256withECDSA", keys.getPrivate(), new byte[16]);
    Signature verifying = Signature.getInstance("SHA256withECDSA", "SunEC");
    verifying.initVerify(keys.getPublic());
    verifying.update(new byte[16]);

    return () -> "0x%02x, %b".formatted(signature[0], verifying.verify(signature));
  }
}
