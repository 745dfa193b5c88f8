package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

@Fact(
    summary = "A key without a label cannot become a keystore entry.",
    source =
        "seen, https://github.com/RadiumGu/pix-proxy-samples, CLOUDHSM_BCB_V2_HANDOFF.zh-CN.md",
    prints = "KeyStoreException: The given alias … does not match label \"\"…")
final class KeyWithoutLabel implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String label = hsm.newLabel();
    hsm.keyStore().setKeyEntry(label, hsm.aesKey(Map.of("LABEL", label)), null, null);
    KeyGenerator generator = KeyGenerator.getInstance("AES", hsm.provider());
    generator.init(256);
    SecretKey key = hsm.own(generator.generateKey());

    return Trial.of(() -> hsm.keyStore().setKeyEntry(hsm.newLabel(), key, null, null));
  }
}
