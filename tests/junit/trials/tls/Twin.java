import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;

/** A pair that is both in the HSM and in software, with a chain of three, for "localhost". */
record Twin(String label) {
  static final Twin RSA = new Twin("known-rsa");
  static final Twin EC = new Twin("known-ec");

  /** Reading a file with a password takes longer than a handshake. */
  private static final Map<String, KeyStore> LOADED = new HashMap<>();

  /** The keystore file with the chains of all pairs in the HSM. */
  static Path hsmFile() {
    return Path.of(System.getProperty("hsmbridge.keystore"));
  }

  static Certificate root() throws Exception {
    return RSA.softwareKeys().getCertificateChain(RSA.label)[2];
  }

  static KeyManagerFactory keyManagers(String algorithm, KeyStore keys) throws Exception {
    var keyManagers = KeyManagerFactory.getInstance(algorithm);
    keyManagers.init(keys, Application.PASSWORD);
    return keyManagers;
  }

  Path softwareFile() throws Exception {
    return Path.of(Twin.class.getResource("/" + label + ".p12").toURI());
  }

  KeyStore softwareKeys() throws Exception {
    if (!LOADED.containsKey(label)) {
      LOADED.put(label, Application.inSoftware(label));
    }
    return LOADED.get(label);
  }

  KeyManagerFactory inSoftware() throws Exception {
    return keyManagers("SunX509", softwareKeys());
  }

  KeyManagerFactory inHsm() throws Exception {
    return keyManagers("SunX509", TlsKeyStore.of(Application.keyStore(), null, label));
  }
}
