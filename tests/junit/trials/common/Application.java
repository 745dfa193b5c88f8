import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.testing.TestHsm;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.crypto.SecretKey;

/** What an application does before it calls a library: it adds the provider last, as AWS says. */
final class Application {
  static final char[] PASSWORD = "changeit".toCharArray();
  static final Provider HSM = register();

  private Application() {}

  private static Provider register() {
    try {
      Provider provider = new CloudHsmProvider();
      Security.addProvider(provider);
      return provider;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the keystore with the certificates of the declared pairs. */
  static KeyStore keyStore() throws GeneralSecurityException, IOException {
    KeyStore keys = KeyStore.getInstance("CloudHSM", HSM);
    try (InputStream file = new FileInputStream(System.getProperty("hsmbridge.keystore"))) {
      keys.load(file, PASSWORD);
    }
    return keys;
  }

  /** Returns the PKCS#12 file from which the HSM has imported a pair of known_keys.py. */
  static KeyStore inSoftware(String label) throws GeneralSecurityException, IOException {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream file = Application.class.getResourceAsStream("/" + label + ".p12")) {
      keys.load(file, PASSWORD);
    }
    return keys;
  }

  static PrivateKey privateKey(String label) throws GeneralSecurityException, IOException {
    return (PrivateKey) keyStore().getKey(label, null);
  }

  static SecretKey secretKey(String label) throws GeneralSecurityException, IOException {
    return (SecretKey) keyStore().getKey(label, null);
  }

  static X509Certificate certificate(String label) throws GeneralSecurityException, IOException {
    return (X509Certificate) keyStore().getCertificate(label);
  }

  /** Returns the CA that has issued the certificates. */
  static X509Certificate ca() throws GeneralSecurityException, IOException {
    try (InputStream file = new FileInputStream(System.getProperty("hsmbridge.ca"))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
    }
  }

  /** Fails unless the HSM has done an operation with a key in this test. */
  static void assertHsmDid(String operation, String label) {
    var operations = TestHsm.current().operations(label);
    if (!operations.containsKey(operation)) {
      throw new AssertionError("The HSM has done only " + operations + " with " + label);
    }
  }
}
