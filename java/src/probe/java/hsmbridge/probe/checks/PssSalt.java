package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;

@Fact(
    summary = "The salt of SHA512withRSA/PSS is as long as the digest: 64 bytes.",
    source = "inferred from RFC 8017 and other providers",
    prints = "true")
final class PssSalt implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.rsaPair();
    byte[] signature = hsm.sign("SHA512withRSA/PSS", keys.getPrivate(), new byte[16]);
    Signature verifying = Signature.getInstance("RSASSA-PSS", "SunRsaSign");
    verifying.setParameter(
        new PSSParameterSpec("SHA-512", "MGF1", MGF1ParameterSpec.SHA512, 64, 1));
    verifying.initVerify(keys.getPublic());
    verifying.update(new byte[16]);

    return () -> verifying.verify(signature);
  }
}
