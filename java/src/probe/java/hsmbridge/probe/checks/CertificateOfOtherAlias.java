package hsmbridge.probe.checks;

import hsmbridge.probe.Certificates;
import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Map;

@Fact(
    summary = "A key may have no certificate if the file has that under another alias.",
    source = "inferred from the user guide, \"keystore-third-party-tools_5\"",
    prints = "works",
    finding = "certificate-of-other-alias")
final class CertificateOfOtherAlias implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    String label = hsm.newLabel();
    KeyPair keys = hsm.ecPair(Map.of(), Map.of("LABEL", label));
    Certificate certificate = Certificates.of(hsm, keys);
    String other = hsm.newLabel();
    KeyStore store = keyStoreWith(hsm, other, certificate);
    Trial.require(store.getCertificate(other) != null, "the certificate is not found");
    Trial.require(store.getKey(label, null) != null, "the key is not found");

    return Trial.of(
        () -> Trial.require(store.getCertificate(label) != null, "the key has no certificate"));
  }

  private static KeyStore keyStoreWith(Hsm hsm, String alias, Certificate certificate)
      throws Exception {
    char[] password = "password".toCharArray();
    KeyStore written = hsm.keyStore();
    written.setCertificateEntry(alias, certificate);
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    written.store(file, password); // it has no key that could become persistent

    KeyStore store = KeyStore.getInstance("CloudHSM", hsm.provider());
    store.load(new ByteArrayInputStream(file.toByteArray()), password);
    return store;
  }
}
