package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

@Fact(
    summary = "Only keys in the HSM can be wrapped: import a software key first.",
    source = "seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/82",
    prints = "InvalidKeyException: Non CloudHsm key is not supported for this cipher operation…")
final class WrapOfSoftwareKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey wrapping = hsm.aesKey();
    hsm.wrap(wrapping, hsm.aesKey());

    return Trial.of(() -> hsm.wrap(wrapping, new SecretKeySpec(new byte[32], "AES")));
  }
}
