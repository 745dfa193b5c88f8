package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import javax.crypto.SecretKey;

@Fact(
    summary = "A destroyed key is gone, and does not encrypt.",
    source = "inferred, the exception is that of JCA",
    prints = "InvalidKeyException…")
final class DestroyedKey implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey();
    hsm.encrypt(key);
    hsm.destroy(key);

    return Trial.of(() -> hsm.encrypt(key));
  }
}
