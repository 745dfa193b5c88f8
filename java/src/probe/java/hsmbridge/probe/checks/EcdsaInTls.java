package hsmbridge.probe.checks;

import hsmbridge.probe.Certificates;
import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Tls;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

@Fact(
    summary = "The JDK's TLS names no provider, so JCA may choose SunEC for an EC key of the HSM.",
    source = "inferred, although \"third-offload-linux-jsse-gen\" mentions EC keys",
    prints = "works",
    finding = "provider-by-key-ec")
final class EcdsaInTls implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    EcdsaWithoutProvider.requireSunEcFirst();

    // A server gets its key from the keystore, which may return another class than the generator.
    String label = hsm.newLabel();
    KeyPair keys = hsm.ecPair(Map.of(), Map.of("LABEL", label, "EXTRACTABLE", false));
    PrivateKey key = (PrivateKey) hsm.keyStore().getKey(label, null);
    Certificate certificate = Certificates.of(hsm, new KeyPair(keys.getPublic(), key));

    KeyPair software = Hsm.softwarePair("EC", 256);
    Certificate ofSoftware = Certificates.of(hsm, new KeyPair(software.getPublic(), key));

    Map<String, Trial.Calls> handshakes = new HashMap<>();
    for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
      // If this JVM forbids the protocol or the curve, that says nothing about the cluster.
      Tls.handshake(protocol, software.getPrivate(), ofSoftware);
      handshakes.put(protocol, () -> Tls.handshake(protocol, key, certificate));
    }
    return Trial.ofAll(handshakes);
  }
}
