package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyStore;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "A keystore may refuse a second setKeyEntry for one secret key.",
    source = "inferred from the user guide, \"alternative-keystore_5\"",
    prints = "works",
    finding = "entry-twice")
final class EntryTwice implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String label = hsm.newLabel();
    SecretKey key = hsm.aesKey(Map.of("LABEL", label));
    KeyStore keys = hsm.keyStore();
    keys.setKeyEntry(label, key, null, null);

    return Trial.of(() -> keys.setKeyEntry(label, key, null, null));
  }
}
