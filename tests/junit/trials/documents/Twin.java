import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/** One private key, in the HSM and in software. */
record Twin(PrivateKey inHsm, PrivateKey inSoftware, X509Certificate certificate) {
  static Twin of(String label) throws Exception {
    KeyStore file = Application.inSoftware(label);
    return new Twin(
        Application.privateKey(label),
        (PrivateKey) file.getKey(label, Application.PASSWORD),
        (X509Certificate) file.getCertificate(label));
  }
}
