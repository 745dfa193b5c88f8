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
    Trial.require(
        keyStoreWith(hsm, label, certificate).getCertificate(label) != null,
        "the certificate is not found");
    KeyStore store = keyStoreWith(hsm, hsm.newLabel(), certificate);

    return Trial.of(
        () -> Trial.require(store.getCertificate(label) != null, "the key has no certificate"));
  }

  private static KeyStore keyStoreWith(Hsm hsm, String alias, Certificate certificate)
      throws Exception {
    char[] password = "password".toCharArray();
    KeyStore software = KeyStore.getInstance("PKCS12", "SUN");
    software.load(null, null);
    software.setCertificateEntry(alias, certificate);
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    software.store(file, password);

    KeyStore store = KeyStore.getInstance("CloudHSM", hsm.provider());
    store.load(new ByteArrayInputStream(file.toByteArray()), password);
    return store;
  }
}
