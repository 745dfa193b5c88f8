package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.io.OutputStream;
import java.security.KeyStore;
import java.util.Map;

@Fact(
    summary = "KeyStore.store makes the session keys among its entries persistent.",
    source =
        "documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/alternative-keystore_5.html",
    prints = "true",
    persistent = true)
final class StoreMakesKeysPersistent implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.aesKey(Map.of("TOKEN", true));
    String label = hsm.newLabel();
    KeyStore keys = hsm.keyStore();
    keys.setKeyEntry(label, hsm.aesKey(Map.of("LABEL", label)), null, null);
    Trial.require(
        hsm.find(Map.of("LABEL", label, "TOKEN", false)).size() == 1,
        "the session key is not found");

    return () -> {
      keys.store(OutputStream.nullOutputStream(), "password".toCharArray());
      return !hsm.find(Map.of("LABEL", label, "TOKEN", true)).isEmpty();
    };
  }
}
