package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyStore;
import java.util.Collections;
import java.util.Map;

@Fact(
    summary = "The label of a public key is an alias: containsAlias and aliases know it.",
    source =
        "documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/alternative-keystore_5.html",
    prints = "true, true",
    persistent = true)
final class PublicKeyHasAnAlias implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String ofPublic = hsm.newLabel();
    String ofPrivate = hsm.newLabel();
    hsm.ecPair(Map.of("LABEL", ofPublic), Map.of("LABEL", ofPrivate));
    KeyStore keys = hsm.keyStore();
    Trial.require(keys.containsAlias(ofPrivate), "the private key is not found");

    return () ->
        keys.containsAlias(ofPublic) + ", " + Collections.list(keys.aliases()).contains(ofPublic);
  }
}
