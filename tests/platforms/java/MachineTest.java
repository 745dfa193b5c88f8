import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.FileInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.Test;

/** A user's tests with the machine's files. The names of those that need the library begin alike. */
class MachineTest {

  private static final char[] PASSWORD = "changeit".toCharArray();

  @Test
  void signsWithADeclaredAndAnImportedKey() throws Exception {
    Provider provider = new CloudHsmProvider();
    Security.addProvider(provider);
    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(leftOpen("hsmbridge.keystore"), PASSWORD);

    signAndVerify(keys, "receipts", provider);
    signAndVerify(keys, "legacy", provider);
    X509Certificate certificate = (X509Certificate) keys.getCertificate("receipts");
    assertEquals("CN=Jörg", certificate.getSubjectX500Principal().getName());
  }

  @Test
  void trustsTheCa() throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(leftOpen("hsmbridge.truststore"), PASSWORD);
    Certificate ca =
        CertificateFactory.getInstance("X.509").generateCertificate(leftOpen("hsmbridge.ca"));

    assertEquals(ca, trusted.getCertificate("test-ca"));
  }

  @Test
  void findsTheKeystoreAtItsChosenPath() throws Exception {
    assertArrayEquals(
        leftOpen("hsmbridge.keystore").readAllBytes(),
        Files.readAllBytes(Path.of("target/new/keys.p12")));
  }

  @Test
  void sunPkcs11ByTheConfigurationsProperty() throws Exception {
    signThroughSunPkcs11(Path.of(System.getProperty("hsmbridge.sunpkcs11.config")).toString());
  }

  @Test
  void sunPkcs11ByTheLibrarysProperty() throws Exception {
    signThroughSunPkcs11("--name = Own\nlibrary = ${hsmbridge.pkcs11.library}");
  }

  @Test
  void sunPkcs11ByTheConfigurationsChosenPath() throws Exception {
    signThroughSunPkcs11("target/pkcs11.cfg");
  }

  @Test
  void sunPkcs11ByTheLibrarysChosenPath() throws Exception {
    signThroughSunPkcs11("--name = Own\nlibrary = ${user.dir}/target/library.so");
  }

  /** Many programs never close the stream that they give to a keystore. */
  private static InputStream leftOpen(String property) throws Exception {
    return new FileInputStream(System.getProperty(property));
  }

  private static void signThroughSunPkcs11(String configuration) throws Exception {
    Provider provider = Security.getProvider("SunPKCS11").configure(configuration);
    KeyStore keys = KeyStore.getInstance("PKCS11", provider);
    keys.load(null, "orders:test-password".toCharArray());

    signAndVerify(keys, "receipts", provider);
  }

  private static void signAndVerify(KeyStore keys, String alias, Provider provider)
      throws Exception {
    Signature signer = Signature.getInstance("SHA256withECDSA", provider);
    signer.initSign((PrivateKey) keys.getKey(alias, null));
    signer.update(new byte[1]);

    Signature verifier = Signature.getInstance("SHA256withECDSA", "SunEC");
    verifier.initVerify(keys.getCertificate(alias));
    verifier.update(new byte[1]);
    assertTrue(verifier.verify(signer.sign()));
  }
}
